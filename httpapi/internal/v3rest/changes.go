package v3rest

import (
	"context"
	"net/http"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/queryvalue"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/undoapi"
	"github.com/witan-kv/witan/httpapi/internal/v3http"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
)

// revisionsPerPage bounds the work for a page of changes.
const revisionsPerPage = 10_000

// changes serves GET /v3/changes, unless it returns an error.
func (s *Server) changes(w http.ResponseWriter, r *http.Request) error {
	q := queryvalue.NewStrict(r.URL.RawQuery)
	root := q.Text("key")
	query, format := undoapi.ParseChanges(q)
	q.Bool("quorum") // accepted as in v2, but every page is linearizable
	if err := q.Err(); err != nil {
		return v3http.Invalid("%v", err)
	}
	share := s.config.Memory.Share()
	defer share.Close()
	var body []byte
	err := s.withHistory(r, func(ctx context.Context, h *history) error {
		if !share.Take(pageBytes) {
			return budget.ErrExhausted
		}
		page, err := h.readChanges(ctx, &changelist.Revisions{Root: root, Query: query, Values: format.Values, MaxBytes: pageBytes})
		if err == nil {
			body, err = format.Page(page)
		}
		return err
	})
	record := access.RecordOf(r.Context())
	record.SetCall(pb.Watch_Watch_FullMethodName, err, 0)
	record.SetRange([]byte(root), nil)
	if err != nil {
		return err
	}
	share.Close()
	share.Force(len(body))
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
	var next uint64
	if span.Last >= span.First+revisionsPerPage {
		span.First = span.Last - revisionsPerPage + 1
		next = span.First
	}
	err = h.replay(ctx, list.Root, keys, span, func(revision uint64, e changelist.Edit) error {
		list.Add(revision, e)
		return nil
	})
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

// timeOf returns when a revision was made, in Unix milliseconds, or 0 if that is unknown.
func (h *history) timeOf(revision uint64) int64 {
	t, err := time.Parse(time.RFC3339, h.services.TimeOf(int64(revision)))
	if err != nil {
		return 0
	}
	return t.UnixMilli()
}
