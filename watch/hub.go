package watch

import (
	"sync"

	"github.com/witan-kv/witan/store"
)

// Source is the stored history, from which watchers catch up. *store.Store implements it.
type Source interface {
	// ReadHistory returns events that match q, in index order, and the index at which to continue.
	// It may return no events before it reaches q.To. If q.From is older than the history, the
	// error is a *store.Error with CodeEventIndexCleared, even if q asks for no events.
	//
	// Every event passed to Publish must be readable until it is cleared. ReadHistory may do I/O.
	// It is called concurrently, and never under a lock of this package.
	ReadHistory(q store.HistoryQuery) (events []*store.Event, next uint64, err error)
}

// Hub delivers the events of one key group, or of a Merge, to watchers. It is safe for concurrent
// use, but calls of Publish and Skip must not overlap.
type Hub struct {
	src Source

	// mu guards the fields below. It is never held while waiting or reading the Source.
	//
	// Lock order: Merge.mu, Hub.mu, Watcher.mu, then any lock that a Waker takes.
	mu     sync.Mutex
	last   uint64 // everything at or below it has been published
	tail   tail
	live   tree
	all    map[*Watcher]struct{} // open watchers, live or catching up
	closed bool
	stats  Stats // except Polls, which is derived from all
}

// NewHub returns a hub whose events up to index last are in src. It caches about tailBytes of the
// newest events in memory.
func NewHub(src Source, last uint64, tailBytes int) *Hub {
	return &Hub{
		src:  src,
		last: last,
		tail: tail{limit: tailBytes, start: last + 1},
		all:  map[*Watcher]struct{}{},
	}
}

// Watch returns a watcher of the matching events from index req.From on, or of future events if
// From is 0. The caller closes it.
//
// The error is a *store.Error with CodeEventIndexCleared if req.From is older than the history
// (docs/internals/v2-contract.md §2.3), ErrEnded if the hub is closed, or a wrapped error of the Source. The Source is
// called only if From is in the past, and only to check that it still has that index.
func (h *Hub) Watch(req Request) (*Watcher, error) {
	if last := h.Last(); req.From != 0 && req.From <= last {
		if err := h.checkRetained(req.From, last); err != nil {
			return nil, err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil, ErrEnded
	}
	w := &Watcher{hub: h, req: req, index: h.last, pos: req.From}
	if req.From == 0 {
		w.pos = h.last + 1
	}
	h.all[w] = struct{}{}
	if req.Stream {
		h.stats.Streams++
	}
	if w.pos > h.last {
		h.goLiveLocked(w)
	}
	return w, nil
}

// Publish delivers events and advances Last to frontier. events must be all events above Last and
// up to frontier, in index order; those at or below Last are ignored as duplicates. Publish never
// waits for a watcher: one whose queue is full catches up from the history later.
func (h *Hub) Publish(frontier uint64, events ...*store.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return
	}
	for _, e := range events {
		if e.Index <= h.last {
			continue
		}
		h.last = e.Index
		h.stats.Published++
		h.tail.push(e)
		h.notifyLocked(e)
	}
	h.last = max(h.last, frontier)
}

// Skip advances Last to frontier when the events in between are only in the Source, for
// example after a snapshot. Every watcher then catches up from its position, or ends if
// the Source has cleared that.
func (h *Hub) Skip(frontier uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || frontier <= h.last {
		return
	}
	for w := range h.all {
		if w.node != nil {
			h.live.remove(w)
			w.rewind(max(w.pos, h.last+1))
		}
	}
	h.tail.restart(frontier + 1)
	h.last = frontier
}

// Close ends every watcher. Afterwards Publish does nothing and Watch returns ErrEnded.
func (h *Hub) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for w := range h.all {
		h.endLocked(w, endDropped)
	}
	h.tail.restart(h.last + 1)
}

// Last returns the index up to which everything has been published.
func (h *Hub) Last() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last
}

// Watchers returns the number of open watchers.
func (h *Hub) Watchers() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.all)
}

// Stats holds a hub's current watcher counts and its cumulative counters.
type Stats struct {
	Polls, Streams int    // open watchers, without and with Request.Stream
	Published      uint64 // events
	Notified       uint64 // matches of an event with a live watcher
	Dropped        uint64 // watchers that the hub has ended
}

// Stats returns the current counts.
func (h *Hub) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	stats := h.stats
	stats.Polls = len(h.all) - stats.Streams
	return stats
}

// notifyLocked queues e for every live watcher that wants it.
func (h *Hub) notifyLocked(e *store.Event) {
	// Matching the removal of a directory can be costly, so consecutive watchers with the same
	// scope share one result.
	var asked Request
	var answer, known bool
	h.live.candidates(e, func(w *Watcher) {
		if e.Index < w.pos {
			return
		}
		if !known || w.req.scope() != asked.scope() {
			asked, answer, known = w.req, w.req.wants(e), true
		}
		if !answer {
			return
		}
		h.stats.Notified++
		switch ok := w.push(e); {
		case !ok:
			h.live.remove(w)
			w.rewind(e.Index)
		case !w.req.Stream:
			h.endLocked(w, endServed)
		}
	})
}

// endReason is why a watcher ended.
type endReason uint8

const (
	endServed  endReason = iota // a long poll got its event
	endClosed                   // its reader closed it
	endDropped                  // hub closed, history cleared or unreadable, or access denied
)

// endLocked removes w from the hub. Every watcher ends here. A second call does nothing.
func (h *Hub) endLocked(w *Watcher, why endReason) {
	if _, ok := h.all[w]; !ok {
		return
	}
	delete(h.all, w)
	if w.req.Stream {
		h.stats.Streams--
	}
	if why == endDropped {
		h.stats.Dropped++
	}
	if w.node != nil {
		h.live.remove(w)
	}
	w.setDone(why)
}

func (h *Hub) end(w *Watcher, why endReason) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.endLocked(w, why)
}
