package watch

import (
	"cmp"
	"slices"
	"sync"

	"github.com/witan-kv/witan/store"
)

// Merge combines the events of all key groups in index order, for the hub of the root (docs/internals/design.md §3).
// It releases an event when the closed index, the lowest frontier of all groups, has reached it,
// because no earlier event can then arrive.
//
// Unreleased events are queued, up to the size of the hub's tail. An idle group can hold back more
// than that, since it is only advanced while a client waits. The queues are then dropped, and
// watchers read those events from the Source; see [Hub.Skip].
//
// A Merge is safe for concurrent use, but calls of Publish and Skip for one group must not overlap.
type Merge struct {
	out *Hub

	// mu guards the fields below and serializes publishing to out. It is taken before the hub's lock.
	mu        sync.Mutex
	frontiers []uint64
	closed    uint64 // the lowest frontier; equals out.Last()
	queues    [][]*store.Event
	bytes     int    // total eventSize of the queues
	limit     int    // the maximum of bytes
	highest   uint64 // no event above it has been seen
	skipTo    uint64 // events in (closed, skipTo] may be missing from the queues
	batch     []*store.Event
}

// NewMerge returns a Merge that starts after the given frontiers, one per group. It must be the
// only publisher of out.
func NewMerge(out *Hub, frontiers []uint64) *Merge {
	m := &Merge{
		out:       out,
		frontiers: slices.Clone(frontiers),
		closed:    slices.Min(frontiers),
		queues:    make([][]*store.Event, len(frontiers)),
		limit:     out.tailBytes,
		highest:   slices.Max(frontiers),
		skipTo:    slices.Max(frontiers), // earlier events are only in the Source
	}
	out.Skip(m.closed)
	return m
}

// Publish advances group to frontier. events must be all its events since the previous
// frontier, in index order.
func (m *Merge) Publish(group int, frontier uint64, events ...*store.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.frontiers) == 1 && frontier > m.closed {
		m.frontiers[0], m.closed = frontier, frontier // nothing to wait for
		m.out.Publish(frontier, events...)
		return
	}
	for _, e := range events {
		if e.Index > m.frontiers[group] {
			m.queueLocked(group, e)
		}
	}
	m.advanceLocked(group, frontier)
}

// Skip advances group to frontier when the events in between are only in the hub's Source.
func (m *Merge) Skip(group int, frontier uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.skipLocked(group, frontier)
	m.advanceLocked(group, frontier)
}

// Closed returns the index up to which everything has been released.
func (m *Merge) Closed() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.closed
}

// Lagging returns the groups whose frontier is below target, ascending.
func (m *Merge) Lagging(target uint64) []int {
	m.mu.Lock()
	defer m.mu.Unlock()
	var groups []int
	for g, f := range m.frontiers {
		if f < target {
			groups = append(groups, g)
		}
	}
	return groups
}

// queueLocked queues e until its release. It drops all queues if they exceed the limit.
func (m *Merge) queueLocked(group int, e *store.Event) {
	m.highest = max(m.highest, e.Index)
	if e.Index <= m.skipTo {
		return // in the range that watchers read from the Source
	}
	m.queues[group] = append(m.queues[group], e)
	if m.bytes += eventSize(e); m.bytes > m.limit {
		clear(m.queues)
		m.bytes = 0
		m.skipTo = m.highest
	}
}

// skipLocked records that events up to frontier must be read from the Source.
func (m *Merge) skipLocked(group int, frontier uint64) {
	if frontier <= m.frontiers[group] {
		return
	}
	m.highest = max(m.highest, frontier)
	m.skipTo = max(m.skipTo, frontier)
}

// advanceLocked advances group to frontier, and releases the events up to the new closed index.
func (m *Merge) advanceLocked(group int, frontier uint64) {
	m.frontiers[group] = max(m.frontiers[group], frontier)
	before := m.closed
	m.closed = slices.Min(m.frontiers)
	if m.closed == before {
		return
	}
	batch := m.takeLocked()
	if m.skipTo > before {
		m.out.Skip(min(m.skipTo, m.closed))
	}
	m.out.Publish(m.closed, batch...)
	clear(batch)
}

// takeLocked dequeues the events up to the closed index and returns them in index order. The result
// is valid until the next call.
func (m *Merge) takeLocked() []*store.Event {
	batch := m.batch[:0]
	for g, q := range m.queues {
		n := 0
		for n < len(q) && q[n].Index <= m.closed {
			m.bytes -= eventSize(q[n])
			batch = append(batch, q[n])
			n++
		}
		clear(q[:n])
		if n < len(q) {
			m.queues[g] = q[n:]
		} else {
			m.queues[g] = q[:0]
		}
	}
	// Stable, so that the events of one index keep their order.
	slices.SortStableFunc(batch, func(a, b *store.Event) int { return cmp.Compare(a.Index, b.Index) })
	m.batch = batch
	return batch
}
