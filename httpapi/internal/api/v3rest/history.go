package v3rest

import (
	"context"
	"errors"
	"math"
	"net/http"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store/v3kv"
)

// publishDelay is how long a replay waits for revisions that are applied, but not yet passed to the watchers.
const publishDelay = 2 * time.Millisecond

// history reads past revisions for one request. It uses the store directly and checks the rights itself, because
// a root is two ranges of which a role usually has one, and a whole change is no range at all.
type history struct {
	*Server
	rights   access.V3Rights
	revision uint64 // the newest that the request has seen
}

// withHistory identifies the caller, waits until the member has every acknowledged write, and calls serve.
func (s *Server) withHistory(r *http.Request, serve func(context.Context, *history) error) error {
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return err
	}
	defer cancel()
	defer clientconn.CancelOnDisconnect(r)()
	return s.services.WithRights(ctx, r.URL.Path, func(rights access.V3Rights) error {
		revision, err := s.services.Walk(ctx, &pb.RangeRequest{Key: []byte{0}}, func(v3kv.Cursor) bool { return false })
		if err != nil {
			return err
		}
		return serve(access.WithoutRecord(ctx), &history{Server: s, rights: rights, revision: uint64(revision)})
	})
}

func (h *history) reads(keys keyrange.Range) bool {
	return h.rights.AllKeys || h.rights.Grant.Reads(keys.Request())
}

func only(key string) keyrange.Range { return keyrange.Of([]byte(key), nil) }

// below returns the keys below a root.
func below(root string) keyrange.Range {
	if root == "" || strings.HasSuffix(root, "/") {
		return keyrange.Prefix(root)
	}
	return keyrange.Prefix(root + "/")
}

// readable returns one range with the parts of a root that the caller may read: its own key, those below it, or both.
// In the last case it also has keys such as /app-old, which the caller must drop with undo.Within.
func (h *history) readable(root string) (keyrange.Range, error) {
	keys := below(root)
	readsKey := keys.Start != root && h.reads(only(root))
	switch readsBelow := h.reads(keys); {
	case readsKey && readsBelow:
		return keyrange.Range{Start: root, End: keys.End}, nil
	case readsKey:
		return only(root), nil
	case readsBelow:
		return keys, nil
	}
	return keyrange.Range{}, h.rights.Denied()
}

// compacted returns the revision after which all changes are known with their previous values, or 0.
func (h *history) compacted() (uint64, error) {
	w, err := h.services.Watcher(&pb.WatchCreateRequest{Key: []byte{0}, StartRevision: 1})
	if e, ok := errors.AsType[*v3kv.CompactedError](err); ok {
		return uint64(e.Revision), nil
	}
	if err == nil {
		w.Close()
	}
	return 0, err
}

// replay visits the effective edits at and below root in a span of revisions, oldest first and in bounded memory.
func (h *history) replay(ctx context.Context, root string, keys keyrange.Range, span undo.Span, visit func(uint64, changelist.Edit) error) error {
	if span.First > span.Last {
		return nil
	}
	create := &pb.WatchCreateRequest{StartRevision: int64(span.First), PrevKv: true}
	create.Key, create.RangeEnd = keys.Request()
	w, err := h.services.Watcher(create)
	if err != nil {
		return err
	}
	defer w.Close()
	w.AcceptLargeRevisions()
	visitAll := func(events []*mvccpb.Event) error {
		for _, event := range events {
			if e := changelist.EditOf(event); (e.Matters() || e.OnlyExpiring()) && undo.Within(e.Key, root) {
				if err := visit(uint64(event.Kv.ModRevision), e); err != nil {
					return err
				}
			}
		}
		return nil
	}
	for more := wakeup.New(); ; {
		events, err := w.Poll(nil, int64(span.Last), more)
		if large, ok := errors.AsType[*v3kv.RevisionError](err); ok {
			err = h.replayLarge(ctx, large, visitAll)
		} else if err == nil {
			err = visitAll(events)
		}
		if err != nil || w.Position() >= int64(span.Last) {
			return err
		}
		select {
		case <-more:
		case <-time.After(publishDelay): // a revision of other keys advances the position without a wake-up
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (h *history) replayLarge(ctx context.Context, revision *v3kv.RevisionError, visit func([]*mvccpb.Event) error) error {
	reader, err := h.services.OpenRevision(ctx, revision)
	if err != nil {
		return err
	}
	defer reader.Close()
	for {
		part, err := reader.Next(math.MaxInt)
		if err != nil || len(part) == 0 {
			return err
		}
		if err := visit(part); err != nil {
			return err
		}
	}
}
