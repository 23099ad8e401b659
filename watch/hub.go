package watch

import (
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// Hub delivers the events of one key group, or of a Merge, to watchers. It is safe for concurrent
// use, but calls of Publish and Skip must not overlap.
type Hub struct {
	core      *hub.Hub[*store.Event, filter]
	src       source
	live      tree // used by core, under its lock
	tailBytes int
}

// NewHub returns a hub whose events up to index last are in src. It caches about tailBytes of the
// newest events in memory.
func NewHub(src Source, last uint64, tailBytes int) *Hub {
	h := &Hub{src: source{src}, tailBytes: tailBytes}
	h.core = hub.New(hub.Config[*store.Event, filter]{
		Rules: &rules{}, Registry: &h.live, Source: h.src, Last: last, TailBytes: tailBytes,
	})
	return h
}

// Watch returns a watcher of the matching events from index req.From on, or of future events if
// From is 0. The caller closes it.
//
// The error is a *store.Error with CodeEventIndexCleared if req.From is older than the history
// (docs/internals/v2-contract.md §2.3), ErrEnded if the hub is closed, or a wrapped error of the Source. The Source is
// called only if From is in the past, and only to check that it still has that index.
func (h *Hub) Watch(req Request) (*Watcher, error) {
	if last := h.Last(); req.From != 0 && req.From <= last {
		if err := h.src.checkRetained(req.From, last); err != nil {
			return nil, err
		}
	}
	w, err := h.core.Watch(req.filter(), req.From, req.Stream)
	if err == nil && req.Own {
		h.core.Uncount(w)
	}
	return (*Watcher)(w), err
}

// Publish delivers events and advances Last to frontier. events must be all events above Last and
// up to frontier, in index order; several may have one index. Those at or below Last are ignored as
// duplicates. Publish never waits for a watcher: one whose queue is full catches up from the
// history later.
func (h *Hub) Publish(frontier uint64, events ...*store.Event) { h.core.Publish(frontier, events...) }

// Skip advances Last to frontier when the events in between are only in the Source, for
// example after a snapshot. Every watcher then catches up from its position, or ends if
// the Source has cleared that.
func (h *Hub) Skip(frontier uint64) { h.core.Skip(frontier) }

// DropTail empties the cache of the newest events, so that it serves none that the Source has cleared.
func (h *Hub) DropTail() { h.core.DropTail() }

// EndDenied ends the watchers whose guards deny them now.
func (h *Hub) EndDenied() { h.core.EndDenied() }

// Close ends every watcher. Afterwards Publish does nothing and Watch returns ErrEnded.
func (h *Hub) Close() { h.core.Close() }

// Last returns the index up to which everything has been published.
func (h *Hub) Last() uint64 { return h.core.Last() }

// Watchers returns the number of open watchers.
func (h *Hub) Watchers() int {
	stats := h.core.Stats()
	return stats.Polls + stats.Streams
}

// Stats holds a hub's current watcher counts and its cumulative counters.
type Stats struct {
	Polls, Streams int    // open watchers, without and with Request.Stream
	Published      uint64 // events
	Notified       uint64 // matches of an event with a live watcher
	Dropped        uint64 // watchers that the hub has ended
}

// Stats returns the current counts.
func (h *Hub) Stats() Stats { return Stats(h.core.Stats()) }
