package v3rest

import (
	"context"
	"net/http"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/api/undoapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/undo"
)

// These bound the work for a page of changes. It covers the newest window of revisions that has any.
const (
	revisionsPerWindow = 10_000
	windowsPerPage     = 20
)

// changes serves GET /v3/changes, unless it returns an error.
func (s *Server) changes(w http.ResponseWriter, r *http.Request) error {
	q := rest.NewStrictQuery(r.URL.RawQuery)
	root := q.Text("key")
	query, format := undoapi.ParseChanges(q)
	q.Bool("quorum") // accepted as in v2, but every page is linearizable
	if err := q.Err(); err != nil {
		return v3http.Invalid("%v", err)
	}
	share := s.config.Memory.Share()
	defer share.Close()
	var body []byte
	var next uint64
	read := func(ctx context.Context, h *history) error {
		if !share.TakeFor(pageBytes, 0) {
			return budget.ErrExhausted
		}
		page, err := h.readChanges(ctx, &changelist.Revisions{Root: root, Query: query, Values: format.Values, MaxBytes: pageBytes})
		if err != nil {
			return err
		}
		next = page.Next
		body, err = format.Page(page)
		if !share.TakeFor(0, len(body)) {
			body = nil // it must not wait with the read
			return budget.ErrExhausted
		}
		return err
	}
	err := share.Read(r.Context(), func() error { return s.withHistory(r, read) })
	record := access.RecordOf(r.Context())
	record.SetCall(pb.Watch_Watch_FullMethodName, err, 0)
	record.SetRange([]byte(root), nil)
	if err != nil {
		return err
	}
	share.Close()
	share.Force(len(body))
	if next != 0 {
		link := r.URL.Query()
		link.Set("after", strconv.FormatUint(next, 10))
		w.Header().Set("Link", "<?"+link.Encode()+`>; rel="next"`)
	}
	reply.Document(w, http.StatusOK, body)
	return nil
}

// readChanges replays the newest revisions that a query asks for.
func (h *history) readChanges(ctx context.Context, list *changelist.Revisions) (*changelist.Page, error) {
	keys, err := h.readable(list.Root)
	if err != nil {
		return nil, err
	}
	since, err := h.compacted()
	if err != nil {
		return nil, err
	}
	span := undo.Span{First: max(since+1, list.Query.Index), Last: h.revision}
	if list.Query.Before != 0 {
		span.Last = min(span.Last, list.Query.Before-1)
	}
	if list.Query.Index != 0 {
		span.Last = min(span.Last, list.Query.Index)
	}
	next, err := h.replayNewest(ctx, list, keys, span)
	if err != nil {
		return nil, err
	}
	page := list.Page()
	page.Next = max(page.Next, next)
	page.Since = since
	if since != 0 {
		page.SinceTime = h.timeOf(since)
	}
	for i := range page.Rows {
		page.Rows[i].Time = h.timeOf(page.Rows[i].Index)
	}
	return page, nil
}

// replayNewest adds the end of a span to a list. It returns the first revision that it has read, or 0 if none is left.
func (h *history) replayNewest(ctx context.Context, list *changelist.Revisions, keys keyrange.Range, span undo.Span) (next uint64, err error) {
	for i := 0; i < windowsPerPage && list.IsEmpty() && err == nil; i++ {
		if span.Last < span.First+revisionsPerWindow {
			return 0, list.Fill(ctx, h.window(list.Root, keys, span))
		}
		next = span.Last - revisionsPerWindow + 1
		err = list.Fill(ctx, h.window(list.Root, keys, undo.Span{First: next, Last: span.Last}))
		span.Last = next - 1
	}
	return next, err
}

// window returns the edits at and below root in a span.
func (h *history) window(root string, keys keyrange.Range, span undo.Span) changelist.History {
	return changelist.History{
		First: span.First, Last: span.Last,
		Replay: func(ctx context.Context, from uint64, visit changelist.Visit) error {
			return h.replay(ctx, root, keys, undo.Span{First: from, Last: span.Last}, visit)
		},
		ReplayKey: func(ctx context.Context, key string, until uint64, visit changelist.Visit) error {
			return h.replay(ctx, root, only(key), undo.Span{First: span.First, Last: until}, visit)
		},
	}
}

// timeOf returns when a revision was made, in Unix milliseconds, or 0 if that is unknown.
func (h *history) timeOf(revision uint64) int64 {
	t, err := time.Parse(time.RFC3339, h.services.TimeOf(int64(revision)))
	if err != nil {
		return 0
	}
	return t.UnixMilli()
}
