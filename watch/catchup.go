package watch

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/store"
)

// A watcher catches up page by page. That bounds the time under the hub's lock and the memory held
// for a slow reader.
const (
	pageEvents = 256
	pageBytes  = 64 << 10 // of keys and values in a page from the Source, unless it is one event
)

// nearEvents is how many events of the tail a watcher may have left to read without lagging.
const nearEvents = 4 * pageEvents

// Lagging reports whether the next event has to be found in the stored history, or far back in the
// tail. Poll is then slow, and a reader that serves many watchers should serve this one apart. Only
// the reader may call it.
func (w *Watcher) Lagging() bool {
	w.mu.Lock()
	cheap := w.live || w.done || len(w.queue) > 0
	w.mu.Unlock()
	if cheap {
		return false
	}
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	i, inTail := w.hub.tail.find(w.pos)
	return !inTail || w.hub.tail.n-i > nearEvents
}

// checkRetained returns an error if the Source has cleared index from. It ignores the tail, which
// may reach further back: the result must be the same on every member and after a restart.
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

// asCleared returns err as a *store.Error if its code is CodeEventIndexCleared, and otherwise nil.
func asCleared(err error) *store.Error {
	var e *store.Error
	if errors.As(err, &e) && e.Code == store.CodeEventIndexCleared {
		return e
	}
	return nil
}

// goLiveLocked adds w to the tree of live watchers. w must have caught up with h.last.
func (h *Hub) goLiveLocked(w *Watcher) {
	h.live.add(w)
	w.setLive()
}

// catchUp advances w by one page of the tail, or of the Source if the tail does not reach back far
// enough. It scans the last page and makes w live in one critical section, so no event can fall
// between the two. Only w's reader may call it.
func (h *Hub) catchUp(w *Watcher) error {
	var buf [pageEvents]*store.Event
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := h.all[w]; !ok {
		return nil // already ended; take reports that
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

// readSourceLocked advances w by one page of the Source. It releases h.mu during the read.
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
		return nil // ended during the read; the Source may be closed
	}
	h.endLocked(w, endDropped)
	if asCleared(err) == nil {
		return fmt.Errorf("watch: read the history from index %d: %w", w.pos, err)
	}
	return nil
}

// scan advances w.pos over events and appends the matching ones to w.page. It reports whether a
// long poll has found its event.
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
