package v2api

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/api/undoapi"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// catchUpPatience is about the length of an election.
const catchUpPatience = 2 * time.Second

// handleChanges responds with one page of the changes at and below a key, newest first.
func (s *Server) handleChanges(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	if err := s.serveChanges(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveChanges(w http.ResponseWriter, r *http.Request) error {
	q := rest.NewStrictQuery(r.URL.RawQuery)
	read := cluster.Read{Key: store.ParseKey(route.Rest(r)), Quorum: q.Bool("quorum")}
	changes, format := undoapi.ParseChanges(q)
	read.Changes = &changes
	if err := q.Err(); err != nil {
		return reply.NewV2Error(apierror.V2InvalidField, err.Error())
	}
	share := s.config.Memory.Share()
	defer share.Close()
	defer clientconn.CancelOnDisconnect(r)()
	return share.Read(r.Context(), func() error { return s.writeChanges(w, r, read, format, &share) })
}

// writeChanges makes one attempt at the response.
func (s *Server) writeChanges(w http.ResponseWriter, r *http.Request, read cluster.Read, format undoapi.Format, share *budget.Share) error {
	if !share.TakeFor(streamBytes, 0) {
		return budget.ErrExhausted
	}
	stale := !r.URL.Query().Has("quorum") && !s.catchUp(r.Context(), read.Key)
	result, err := s.backend.Get(r.Context(), read)
	if err != nil {
		return err
	}
	if result.Changes == nil {
		return errNoChanges()
	}
	result.Changes.Stale = stale
	body, err := format.Page(result.Changes)
	if err != nil {
		return err
	}
	if !share.TakeFor(len(body), len(body)) {
		return budget.ErrExhausted
	}
	if next := result.Changes.Next; next != 0 {
		query, after := r.URL.Query(), strconv.FormatUint(next, 10)
		query.Set("after", after)
		rest.SetNextPage(w.Header(), r, route.Changes+read.Key.String(), query.Encode(), after)
	}
	writeResponse(w, r, http.StatusOK, result, body)
	return nil
}

// catchUp waits until the member has every acknowledged change of a key, and reports whether it has. People undo
// the newest change of a list, so it must not be an older one. But they also need the list during an outage.
func (s *Server) catchUp(ctx context.Context, key store.Key) bool {
	ctx, cancel := context.WithTimeout(ctx, catchUpPatience)
	defer cancel()
	a, err := s.backend.Backend.Get(ctx, cluster.Read{Key: key, Quorum: true}) // nothing of it is shown
	closeTree(a)
	return unlessMissing(err, false) == nil
}

func errNoChanges() error {
	return reply.NewV2Error(apierror.V2InvalidField, "this server's backend lists no changes")
}
