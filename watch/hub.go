package watch

import (
	"sync"

	"github.com/witan-kv/witan/store"
)

// Source is the history on disk that a hub looks back into.
type Source interface {
	// ReadHistory returns the changes that q asks for, ascending, and the index
	// to go on from: no others are wanted before it. There may be none although
	// q.To is not reached. A *store.Error with CodeEventIndexCleared says
	// that q.From lies before what is kept, also when no events are asked for. Whatever
	// was handed to Publish is there, or was there and has been cleared. It may
	// do I/O; many goroutines call it, none of them holds a lock of this package.
	ReadHistory(q store.HistoryQuery) (events []*store.Event, next uint64, err error)
}

// Hub passes the events of one key group, or of a Merge, on to watchers.
// All methods may be called from many goroutines at once, but Publish
// and Skip only from one at a time.
type Hub struct {
	src Source

	// mu guards all below and, with their own locks, the watchers. Nothing that
	// waits or does I/O happens under it.
	mu     sync.Mutex
	last   uint64 // everything at or below it has been published
	tail   tail
	live   tree
	all    map[*Watcher]struct{} // those in live and those that still look back
	closed bool
	stats  Stats // but for Polls, which follows from all
}

// NewHub returns a hub that has published everything up to last, which src
// has. It keeps about tailBytes of the newest events in memory.
func NewHub(src Source, last uint64, tailBytes int) *Hub {
	return &Hub{
		src:  src,
		last: last,
		tail: tail{limit: tailBytes, start: last + 1},
		all:  map[*Watcher]struct{}{},
	}
}

// Watch accepts a watcher. Whatever happens from req.From on, or after
// Index if that is 0, will reach it. The caller closes it.
//
// The error is a *store.Error with CodeEventIndexCleared when req.From lies
// before the history (contract §2.3), ErrEnded when the hub is closed, or the
// wrapped error of the Source. Only for a From in the past is the Source
// asked, once, whether it still has that index.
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

// Publish passes on events, which must be all there are above Last and at or
// below frontier, in order of their indexes. An event at or below Last is a
// repetition and passed over. Publish neither waits nor does I/O; a watcher
// that has no room left looks back for the rest.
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

// Skip says that everything up to frontier has happened and is to be had from
// the Source only. The tail is dropped and each watcher looks back from where
// it is; one for which the Source no longer has what it needs is ended.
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

// Close ends every watcher. Nothing is published or watched from then on.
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

// Watchers returns how many watchers wait for events or look back.
func (h *Hub) Watchers() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.all)
}

// Stats counts a hub's watchers, and what it has done since it was made.
type Stats struct {
	Polls, Streams int    // open watchers that want one event, and all events
	Published      uint64 // events
	Notified       uint64 // events that waiting watchers wanted, once for each watcher
	Dropped        uint64 // watchers that the hub has ended
}

// Stats returns the counts as they are now.
func (h *Hub) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	stats := h.stats
	stats.Polls = len(h.all) - stats.Streams
	return stats
}

// notifyLocked queues e for every live watcher that wants it.
func (h *Hub) notifyLocked(e *store.Event) {
	// Many may watch one key, and whether a removal took it is searched for
	// among all keys that it took: ask once for neighbours alike.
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

// endReason is why a watcher ends.
type endReason uint8

const (
	endServed  endReason = iota // it was no stream and got its event
	endClosed                   // its reader closed it
	endDropped                  // the hub could not or would not go on with it
)

// endLocked takes w off the hub. This is the only way a watcher ends, and
// nothing happens the second time.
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
