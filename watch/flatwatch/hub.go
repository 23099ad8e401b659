// Package flatwatch delivers the events of the v3 key space to watchers of keys and ranges.
// watch/DESIGN.md explains how.
package flatwatch

import (
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// Hub implements v3kv.Watches for one replica. It is safe for concurrent use, but calls of
// Publish and Skip must not overlap.
type Hub struct {
	store     *flat.Store
	hub       *hub.Hub[event, filter]
	registry  *registry
	history   history
	publisher publisher

	mu       sync.Mutex
	previous int // open watchers that want previous values
}

// New returns a hub for the changes of s after its present revision. It keeps about tailBytes of
// the newest events in memory.
func New(s *flat.Store, tailBytes int) *Hub {
	h := &Hub{store: s, registry: newRegistry(), history: history{s}}
	h.hub = hub.New(hub.Config[event, filter]{
		Rules: rules{}, Registry: h.registry, Source: h.history, Last: uint64(s.Revision()), TailBytes: tailBytes,
	})
	h.publisher.hub, h.publisher.store = h.hub, s
	return h
}

// Watch implements v3kv.Watches.
func (h *Hub) Watch(r *pb.WatchCreateRequest) (v3kv.Watcher, error) {
	f := newFilter(r)
	f.group = h.registry.acquire(keyrange.Of(keyrange.KeyOrLowest(r.Key), r.RangeEnd))
	if err := h.checkStart(&f, r.StartRevision); err != nil {
		h.registry.release(f.group)
		return nil, err
	}
	h.count(&f, +1)

	// The store may be ahead of the hub, and the caller may have seen its revision.
	revision := h.store.Revision()
	from := r.StartRevision
	if from <= 0 {
		from = revision + 1
	}
	w, err := h.hub.Watch(f, uint64(from), true)
	if err != nil {
		h.forget(&f)
		return nil, v3kv.ErrWatchEnded
	}
	return &watcher{hub: h, inner: w, revision: revision}, nil
}

// checkStart returns an error if a watcher cannot start at a revision. It asks the store even if the tail
// reaches back that far, so that all members give the same response.
func (h *Hub) checkStart(f *filter, start int64) (err error) {
	compacted := h.store.Compacted()
	if start <= 0 || start > compacted {
		return nil
	}
	if f.bareAt = uint64(start); start < compacted {
		_, err = h.history.page(f, hub.Query{From: f.bareAt, To: f.bareAt, Bytes: hub.PageBytes})
	}
	return err
}

// count records that a watcher opens or closes. The store loads previous values only while some
// watcher wants them.
func (h *Hub) count(f *filter, n int) {
	h.publisher.watchers.Add(int64(n))
	if f.previous {
		h.mu.Lock()
		defer h.mu.Unlock()
		wanted := h.previous > 0
		if h.previous += n; wanted != (h.previous > 0) {
			h.store.WantPrevious(!wanted)
		}
	}
}

// forget undoes what Watch has done for a filter.
func (h *Hub) forget(f *filter) {
	h.count(f, -1)
	h.registry.release(f.group)
}

// Published implements v3kv.Watches.
func (h *Hub) Published() int64 { return int64(h.hub.Last()) }

// Publish delivers the events of an applied log entry, which must be readable from the store. It
// takes little time however many watchers there are, and does not keep results.
func (h *Hub) Publish(results []flat.Result) {
	for i := range results {
		if r := &results[i]; r.Changed {
			h.publisher.add(uint64(r.Revision), r.Events)
		}
	}
	h.publisher.flush()
}

// Skip makes the watchers read from the history up to the store's present revision. It is called
// after the store was restored from a snapshot.
func (h *Hub) Skip() {
	h.publisher.add(uint64(h.store.Revision()), nil)
	h.publisher.flush()
}

// Close ends all watchers.
func (h *Hub) Close() { h.hub.Close() }

// Stats holds the number of open watchers, as Streams, and the counters of events.
type Stats = hub.Stats

// Stats returns the present counts.
func (h *Hub) Stats() Stats { return h.hub.Stats() }
