package hub

import (
	"sync"
	"time"
)

// Config holds the parts of a hub.
type Config[E, F any] struct {
	Rules     Rules[E, F]
	Registry  Registry[E, F] // empty, and used by this hub only
	Source    Source[E, F]
	Last      uint64 // the events up to this index are in Source
	TailBytes int    // up to about this many bytes of the newest events are cached in memory
}

// Hub delivers one sequence of events to watchers. It is safe for concurrent use, but calls of
// Publish and Skip must not overlap.
type Hub[E, F any] struct {
	rules Rules[E, F]
	src   Source[E, F]

	// mu guards the fields below. It is never held while waiting or reading the Source.
	//
	// Lock order: Hub.mu, Watcher.mu, then any lock that a Waker takes.
	mu        sync.Mutex
	last      uint64 // everything at or below it has been published
	tail      tail[E, F]
	live      Registry[E, F]
	lives     int                         // watchers in live
	all       map[*Watcher[E, F]]struct{} // open watchers, live or catching up
	closed    bool
	stats     Stats            // except Polls, which is derived from all
	uncounted int              // open watchers that stats leaves out
	matching  []*Watcher[E, F] // reused by every notification, and cleared after it
}

// New returns a hub without watchers.
func New[E, F any](c Config[E, F]) *Hub[E, F] {
	return &Hub[E, F]{
		rules: c.Rules,
		src:   c.Source,
		last:  c.Last,
		tail:  tail[E, F]{rules: c.Rules, limit: c.TailBytes, start: c.Last + 1},
		live:  c.Registry,
		all:   map[*Watcher[E, F]]struct{}{},
	}
}

// Watch returns a watcher of the events that match filter, from index from on, or of future events
// if from is 0. Unless it is a stream, it ends after the first index that has a match. The caller
// closes it. The only error is ErrEnded, if the hub is closed.
//
// The tail may reach further back than the Source. So a caller that must reject a cleared index
// alike on every member asks its history first.
func (h *Hub[E, F]) Watch(filter F, from uint64, stream bool) (*Watcher[E, F], error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil, ErrEnded
	}
	w := &Watcher[E, F]{hub: h, filter: filter, stream: stream, index: h.last, pos: from}
	if from == 0 {
		w.pos = h.last + 1
	}
	h.all[w] = struct{}{}
	if stream {
		h.stats.Streams++
	}
	if w.pos > h.last {
		h.goLiveLocked(w)
	}
	return w, nil
}

// Publish delivers events and advances Last to frontier. events must be all events above Last and
// up to frontier, in index order, so those of one index come in one call. Events at or below Last
// are ignored as duplicates. Publish never waits for a watcher: one whose queue is full catches up
// from the history later.
func (h *Hub[E, F]) Publish(frontier uint64, events ...E) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return
	}
	for len(events) > 0 {
		index := h.rules.Index(events[0])
		n := 1 + h.leading(events[1:], index)
		if index > h.last {
			h.last = index
			h.stats.Published += uint64(n)
			h.tail.push(index, events[:n])
			h.notifyLocked(index, events[:n])
			h.ageTailLocked(index)
		}
		events = events[n:]
	}
	h.last = max(h.last, frontier)
}

// ageTailLocked drops old events from the tail, unless a watcher is catching up. It may need them, because
// the Source can be compacted at any moment.
func (h *Hub[E, F]) ageTailLocked(newest uint64) {
	recent := h.tail.age(newest, time.Now())
	if h.lives == len(h.all) {
		h.tail.evict(leastTailBytes, recent)
	}
}

// leading returns how many events at the start of events have the given index.
func (h *Hub[E, F]) leading(events []E, index uint64) int {
	n := 0
	for n < len(events) && h.rules.Index(events[n]) == index {
		n++
	}
	return n
}

// Skip advances Last to frontier when the events in between are only in the Source, for
// example after a snapshot. Every watcher then catches up from its position, or ends if
// the Source has cleared that.
func (h *Hub[E, F]) Skip(frontier uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || frontier <= h.last {
		return
	}
	for w := range h.all {
		if w.live {
			h.rewindLocked(w, max(w.pos, h.last+1))
		}
	}
	h.tail.restart(frontier + 1)
	h.last = frontier
}

// DropTail empties the cache of the newest events. Watchers that are behind then depend on the Source.
func (h *Hub[E, F]) DropTail() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tail.restart(h.last + 1)
}

// Close ends every watcher. Afterwards Publish does nothing and Watch returns ErrEnded.
func (h *Hub[E, F]) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for w := range h.all {
		h.endLocked(w, endDropped)
	}
	h.tail.restart(h.last + 1)
}

// Last returns the index up to which everything has been published.
func (h *Hub[E, F]) Last() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last
}

// Stats holds a hub's current watcher counts and its cumulative counters.
type Stats struct {
	Polls, Streams int    // open watchers
	Published      uint64 // events
	Notified       uint64 // matches of an event with a live watcher
	Dropped        uint64 // watchers that the hub has ended
}

// Stats returns the current counts.
func (h *Hub[E, F]) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	stats := h.stats
	stats.Polls = len(h.all) - stats.Streams - h.uncounted
	return stats
}

// Uncount leaves an open watcher out of the Stats from now on.
func (h *Hub[E, F]) Uncount(w *Watcher[E, F]) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if w.done || w.uncounted {
		return
	}
	w.uncounted = true
	h.uncounted++
	if w.stream {
		h.stats.Streams--
	}
}

// goLiveLocked makes the hub fill the queue of w, which must have caught up with h.last.
func (h *Hub[E, F]) goLiveLocked(w *Watcher[E, F]) {
	h.live.Add(w)
	h.lives++
	w.setLive()
}

// unregisterLocked stops the hub from filling the queue of w, if it does.
func (h *Hub[E, F]) unregisterLocked(w *Watcher[E, F]) {
	if w.live {
		h.live.Remove(w)
		h.lives--
	}
}

// rewindLocked makes w catch up from pos once its reader has emptied the queue.
func (h *Hub[E, F]) rewindLocked(w *Watcher[E, F], pos uint64) {
	h.unregisterLocked(w)
	w.rewind(pos)
}

// endReason is why a watcher ended.
type endReason uint8

const (
	endServed  endReason = iota // a long poll got its index
	endClosed                   // its reader closed it
	endDropped                  // hub closed, history cleared or unreadable, or access denied
)

// endLocked removes w from the hub. Every watcher ends here. A second call does nothing.
func (h *Hub[E, F]) endLocked(w *Watcher[E, F], why endReason) {
	if w.done {
		return
	}
	delete(h.all, w)
	if w.uncounted {
		h.uncounted--
	} else if w.stream {
		h.stats.Streams--
	}
	if why == endDropped {
		h.stats.Dropped++
	}
	h.unregisterLocked(w)
	w.setDone(why)
}

func (h *Hub[E, F]) end(w *Watcher[E, F], why endReason) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.endLocked(w, why)
}
