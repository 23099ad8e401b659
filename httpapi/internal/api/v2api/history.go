package v2api

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/store"
)

// handleHistory responds with one page of the changes of a key, newest first.
func (s *Server) handleHistory(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	if err := s.serveHistory(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveHistory(w http.ResponseWriter, r *http.Request) error {
	key := store.ParseKey(strings.TrimPrefix(route.Path(r.URL.Path), route.History))
	f := parseForm(r)
	f.rejectTime()
	o := readOptions{
		base64: f.base64(), limit: cmp.Or(f.number(paramLimit, maxLimit), defaultLimit),
		minIndex: f.uint(paramMinIndex), timeout: f.duration(paramTimeout), maxStale: f.maxStale(), anyAge: f.anyAge(),
	}
	read := cluster.Read{
		Key: key, Quorum: f.bool(paramQuorum), Seen: f.seen(r.Header),
		History: &store.RevisionQuery{Before: f.uint(paramAfter), Limit: o.limit},
	}
	if f.err != nil {
		return f.err
	}
	if err := s.awaitCopy(r, key, &o); err != nil {
		return err
	}
	share := s.config.Memory.Share()
	defer share.Close()
	defer clientconn.CancelOnDisconnect(r)()
	return share.Read(r.Context(), func() error { return s.writeHistory(w, r, read, &o, &share) })
}

// writeHistory makes one attempt at the response.
func (s *Server) writeHistory(w http.ResponseWriter, r *http.Request, read cluster.Read, o *readOptions, share *budget.Share) error {
	if !share.TakeFor(streamBytes, 0) {
		return budget.ErrExhausted
	}
	result, err := s.getRecent(r, o, read)
	if err != nil {
		return err
	}
	page := result.History
	size, values := 0, 0
	for _, revision := range page.Revisions {
		size += eventSizeHint(revision.Event)
		values += len(revision.Event.Node.Value)
	}
	if !share.TakeFor(size, values) {
		return budget.ErrExhausted
	}
	w.Header().Set("X-Witan-Since", strconv.FormatUint(page.Since, 10))
	if page.SinceTime != 0 {
		w.Header().Set("X-Witan-Since-Time", time.UnixMilli(page.SinceTime).UTC().Format(time.RFC3339Nano))
	}
	if page.Next != 0 {
		linkOlder(w.Header(), r, read.Key, page.Next, o)
	}
	s.writeEventList(w, r, result, "", len(page.Revisions), func(b []byte, i int) []byte {
		return appendOpenRevision(b, page.Revisions[i], o.base64)
	})
	return nil
}

// linkOlder sets the headers that link to the next page. The link has minIndex, so the page is also
// complete on a member that lags.
func linkOlder(h http.Header, r *http.Request, key store.Key, next uint64, o *readOptions) {
	after := strconv.FormatUint(next, 10)
	query := url.Values{"after": {after}, "minIndex": {after}, "limit": {strconv.Itoa(o.limit)}}
	if o.base64 {
		query.Set("encoding", "base64")
	}
	if o.anyAge {
		query.Set("maxStale", "0")
	}
	rest.SetNextPage(h, r, route.History+key.String(), query.Encode(), after)
}

// appendOpenRevision is appendOpenEvent with the time and the user, where they are known.
func appendOpenRevision(b []byte, r store.Revision, base64 bool) []byte {
	b = appendOpenEvent(b, r.Event, base64)
	if r.Time != 0 {
		b = append(time.UnixMilli(r.Time).UTC().AppendFormat(append(b, `,"time":"`...), time.RFC3339Nano), '"')
	}
	if r.User != "" {
		b = reply.AppendString(append(b, `,"user":`...), r.User)
	}
	return b
}
