package flatwatch

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// batchBytes bounds the revisions that one call returns, unless the last alone is larger. It is well
// below the 4 MiB that gRPC's clients accept by default.
const batchBytes = 512 << 10

// watcher implements v3kv.Watcher.
type watcher struct {
	hub      *Hub
	inner    *hub.Watcher[event, filter]
	revision int64
	closed   atomic.Bool

	// Owned by the reader.
	ahead event         // if set, the first event of a revision that inner has begun and Poll has held back
	err   error         // why it has ended
	wake  wakeup.Signal // the Waker of Next, created by its first call
}

func (w *watcher) Revision() int64 { return w.revision }
func (w *watcher) Lagging() bool   { return w.inner.Lagging() }
func (w *watcher) DropBuffered()   { w.inner.DropBuffered() }

func (w *watcher) AcceptLargeRevisions() { w.inner.Filter().acceptsLarge = true }

func (w *watcher) Position() int64 {
	if w.ahead.bare != nil {
		return int64(w.ahead.revision()) - 1
	}
	return int64(w.inner.Position())
}

func (w *watcher) Close() {
	if !w.closed.Swap(true) {
		w.inner.Close()
		w.hub.forget(w.inner.Filter())
	}
}

func (w *watcher) Next(ctx context.Context) ([]*mvccpb.Event, error) {
	if w.wake == nil {
		w.wake = wakeup.New()
	}
	for {
		if events, err := w.Poll(nil, math.MaxInt64, w.wake); len(events) > 0 || err != nil {
			return events, err
		}
		select {
		case <-w.wake:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Poll reads one page of the stored history at most, so that watchers take turns. But it goes through the
// tail to the end. A watcher that stopped short of going live would be behind again at its next turn.
// It reads no page once it has events, because a slow reader would hold that page while it sends them.
func (w *watcher) Poll(dst []*mvccpb.Event, upTo int64, waker v3kv.Waker) ([]*mvccpb.Event, error) {
	had, f := len(dst), w.inner.Filter()
	f.hasRead = false
	for bytes := 0; w.err == nil; {
		if w.ahead.bare == nil && w.inner.NeedsPage() {
			if hasEvents := bytes > 0; (f.hasRead || hasEvents) && w.inner.Lagging() {
				break
			}
			w.look(nil)
			continue
		}
		if w.ahead.bare == nil && !w.look(waker) {
			if w.err == nil {
				return dst, nil // inner calls the waker
			}
			break
		}
		if int64(w.ahead.revision()) > upTo || bytes > 0 && bytes+(rules{}).Size(w.ahead) > batchBytes {
			break
		}
		if w.ahead.large != nil {
			if len(dst) > had {
				break
			}
			waker.Wake()
			return dst, w.takeLarge()
		}
		var n int
		dst, n = w.appendRevision(dst)
		bytes += n
	}
	if w.err != nil && len(dst) == had {
		return dst, w.err
	}
	waker.Wake()
	return dst, nil
}

// takeLarge moves the watcher past the large revision of w.ahead, and returns that revision.
func (w *watcher) takeLarge() *v3kv.RevisionError {
	f, shared := w.inner.Filter(), w.ahead.large
	w.ahead = event{}
	return &v3kv.RevisionError{
		Number: shared.Number,
		Filter: v3kv.Filter{NoPut: f.noPut, NoDelete: f.noDelete, PrevKV: f.previous},
		Open: func(wanted v3kv.Filter) (v3kv.Reader, error) {
			reader, err := shared.Open(wanted)
			return reader, w.hub.history.explain(err)
		},
	}
}

// look takes the next event into w.ahead, and reports whether there was one.
func (w *watcher) look(waker hub.Waker) bool {
	e, ok, err := w.inner.Poll(waker)
	if w.fail(err); ok {
		w.ahead = e
	}
	return ok
}

// fail ends the watcher unless err is nil, and reports whether it did.
func (w *watcher) fail(err error) bool {
	if err == nil {
		return false
	}
	if w.err = err; errors.Is(err, hub.ErrEnded) {
		w.err = v3kv.ErrWatchEnded
	}
	return true
}

// appendRevision appends the revision that begins with w.ahead, and returns its size. If it fails or finds the
// revision large, it appends nothing, and the position stays before that revision.
func (w *watcher) appendRevision(dst []*mvccpb.Event) (_ []*mvccpb.Event, bytes int) {
	var few [8]event
	events := w.inner.AppendRest(append(few[:0], w.ahead))
	f, revision := w.inner.Filter(), w.ahead.revision()
	previous := f.previous && revision != f.bareAt
	if previous && slices.ContainsFunc(events, func(e event) bool { return e.full == nil }) {
		// The revision was applied before the store knew that previous values are wanted.
		var err error
		events, _, err = w.hub.history.Read(f, hub.Query{From: revision, To: revision, Bytes: hub.PageBytes})
		if w.fail(err) {
			return dst, 0
		}
		if len(events) == 1 && events[0].large != nil {
			w.ahead = events[0]
			return dst, 0
		}
	}
	w.ahead = event{}
	dst = slices.Grow(dst, len(events))
	for _, e := range events {
		bytes += rules{}.Size(e)
		if previous {
			dst = append(dst, e.full)
		} else {
			dst = append(dst, e.bare)
		}
	}
	return dst, bytes
}
