package watch

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/store"
)

// A watcher that looks back takes the history page by page, so that neither a
// lock is held long nor much memory held for a slow reader.
const (
	pageEvents = 256
	pageBytes  = 64 << 10 // of keys and values in a page from the Source, unless it is one event
)

// checkRetained returns an error if the history no longer has from. The tail is
// not asked although it may have more: what counts as cleared must be the same
// on every member and after every restart.
func (h *Hub) checkRetained(from, last uint64) error {
	_, _, err := h.src.ReadHistory(store.HistoryQuery{From: from, To: from})
	if cleared := asCleared(err); cleared != nil {
		return &store.Error{Code: cleared.Code, Cause: cleared.Cause, Index: last}
	}
	if err != nil {
		return fmt.Errorf("watch: read the history at index %d: %w", from, err)
	}
	return nil
}

// asCleared returns err as the error that says that history is gone, or nil.
func asCleared(err error) *store.Error {
	var e *store.Error
	if errors.As(err, &e) && e.Code == store.CodeEventIndexCleared {
		return e
	}
	return nil
}

// goLiveLocked registers w, which has been offered all that is published.
func (h *Hub) goLiveLocked(w *Watcher) {
	h.live.add(w)
	w.setLive()
}

// catchUp moves the cursor of w on by one page of the tail, or of the Source
// if the tail does not reach back that far. The last page of the tail and the
// registration are one step under the lock: no event can fall between them.
// Only the reader of w calls it.
func (h *Hub) catchUp(w *Watcher) error {
	var buf [pageEvents]*store.Event
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := h.all[w]; !ok {
		return nil // ended meanwhile: Next finds out
	}
	i, ok := h.tail.find(w.pos)
	if !ok {
		return h.readSourceLocked(w)
	}
	page := h.tail.page(i, buf[:])
	if len(page) < h.tail.n-i {
		h.mu.Unlock()
		done := w.scan(page)
		h.mu.Lock()
		if done {
			h.endLocked(w, endServed)
		}
		return nil
	}
	if w.scan(page) {
		h.endLocked(w, endServed)
		return nil
	}
	h.goLiveLocked(w)
	return nil
}

// readSourceLocked moves the cursor of w on by one page of the Source. It lets
// go of h.mu while it reads.
func (h *Hub) readSourceLocked(w *Watcher) error {
	q := store.HistoryQuery{From: w.pos, To: h.last, Scope: w.req.scope(), Events: 1, Bytes: pageBytes}
	if w.req.Stream {
		q.Events = pageEvents
	}
	h.mu.Unlock()
	events, next, err := h.src.ReadHistory(q)
	h.mu.Lock()
	if err == nil {
		w.page, w.pos = append(w.page, events...), next
		if !w.req.Stream && len(events) > 0 {
			h.endLocked(w, endServed)
		}
		return nil
	}
	if _, ok := h.all[w]; !ok {
		return nil // ended meanwhile, perhaps together with the Source
	}
	h.endLocked(w, endDropped)
	if asCleared(err) == nil {
		return fmt.Errorf("watch: read the history from index %d: %w", w.pos, err)
	}
	return nil
}

// scan moves the cursor over events, keeps those that are wanted for Next, and
// reports whether the watcher has all it wants.
func (w *Watcher) scan(events []*store.Event) (done bool) {
	for _, e := range events {
		w.pos = e.Index + 1
		if !w.req.wants(e) {
			continue
		}
		w.page = append(w.page, e)
		if !w.req.Stream {
			return true
		}
	}
	return false
}
