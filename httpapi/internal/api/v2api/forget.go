package v2api

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store"
)

// handleForget ends the earlier values of a key. Its route admits only root.
func (s *Server) handleForget(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	if err := s.serveForget(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveForget(w http.ResponseWriter, r *http.Request) error {
	q := rest.NewStrictQuery(r.URL.RawQuery)
	cmd := store.Command{Op: store.OpForget, Key: store.ParseKey(route.Rest(r)), Recursive: q.Bool("recursive")}
	force := q.Bool("force")
	record, change := access.RecordOf(r.Context()), audit.Change{Op: "forget"}
	if cmd.Recursive {
		change.Op = "forgetRecursive"
	}
	record.SetKey(cmd.Key)
	record.SetChange(&change)
	if err := q.Err(); err != nil {
		return reply.NewV2Error(apierror.V2InvalidField, err.Error())
	}
	if len(httpserver.ReceivedBody(r)) > 0 {
		return reply.NewV2Error(apierror.V2InvalidForm, `this route takes no body; put "recursive" and "force" into the query`)
	}
	defer clientconn.CancelOnDisconnect(r)()
	was, err := s.lookBack(r.Context(), cmd.Key)
	if err != nil {
		return err
	}
	if was == wasDir && !cmd.Recursive {
		return &store.Error{Code: store.CodeNotFile, Cause: cmd.Key.String()}
	}
	if was == wasUnseen && !force { // the command drops the history, which a typo must not cost
		return &store.Error{Code: store.CodeKeyNotFound, Cause: cmd.Key.String() +
			": this member knows no past of it, so nothing was changed; if the name is right, add force=true"}
	}
	result, err := s.backend.Do(r.Context(), cmd, 0)
	if err != nil {
		return err
	}
	writeResponse(w, r, http.StatusOK, result, fmt.Appendf(nil, `{"index":%d,"known":%t}`+"\n", result.Index, was != wasUnseen))
	return nil
}

// sighting is what a member knows of a key in the present and the past.
type sighting int

const (
	wasUnseen sighting = iota // no trace, though another member's past may reach further
	wasKey
	wasDir
)

// lookBack finds the trace of a key.
// So a typo or a deleted directory does not pass for a success. The command in the log cannot tell, because the
// members' pasts differ.
func (s *Server) lookBack(ctx context.Context, key store.Key) (sighting, error) {
	now, err := s.backend.Get(ctx, cluster.Read{Key: key, Quorum: true})
	closeTree(now)
	if _, missing := errors.AsType[*store.Error](err); err != nil && !missing || now.Tree != nil {
		return wasDir, err
	}
	traced := now.Event != nil
	for before := uint64(math.MaxUint64); before != 0; {
		list, err := s.backend.Get(ctx, cluster.Read{Key: key, Changes: &changelist.Query{Limit: 1, Before: before, All: true, WithoutKey: true}})
		if err != nil || list.Changes == nil {
			return wasUnseen, err
		} else if len(list.Changes.Rows) > 0 {
			return wasDir, nil
		}
		before, traced = list.Changes.Next, traced || list.Changes.Traced
	}
	for query := (store.RevisionQuery{Limit: 1}); ; { // the history has expiring keys too
		past, err := s.backend.Get(ctx, cluster.Read{Key: key, History: &query})
		if err != nil {
			return wasUnseen, err
		}
		switch last := past.History.Revisions; {
		case len(last) > 0 && last[0].Event.Node.Dir && last[0].Event.Node.Key == key:
			return wasDir, nil
		case len(last) > 0 || traced:
			return wasKey, nil
		case past.History.Next == 0:
			return wasUnseen, nil
		}
		query.Before = past.History.Next
	}
}
