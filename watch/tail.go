package watch

import (
	"sort"

	"github.com/witan-kv/witan/store"
)

// tail caches the newest events in a ring buffer, for watchers that are nearly up to date. Older
// events are in the Source.
//
// Invariant: it holds every published event whose index is at least start.
type tail struct {
	ring  []*store.Event // its length is a power of two, or 0
	head  int            // position of the oldest event
	n     int            // number of events
	bytes int            // their total eventSize
	limit int            // in bytes; the newest event is kept even if it is larger
	start uint64
}

// restart drops everything; the tail is complete from start on.
func (t *tail) restart(start uint64) {
	*t = tail{limit: t.limit, start: start}
}

// push appends the newest event, and evicts the oldest ones that no longer fit.
func (t *tail) push(e *store.Event) {
	if t.n == len(t.ring) {
		t.grow()
	}
	t.ring[(t.head+t.n)&(len(t.ring)-1)] = e
	t.n++
	t.bytes += eventSize(e)
	for t.bytes > t.limit && t.n > 1 {
		t.dropOldest()
	}
}

func (t *tail) dropOldest() {
	e := t.ring[t.head]
	t.ring[t.head] = nil
	t.head = (t.head + 1) & (len(t.ring) - 1)
	t.n--
	t.bytes -= eventSize(e)
	t.start = e.Index + 1
}

func (t *tail) grow() {
	ring := make([]*store.Event, max(16, 2*len(t.ring)))
	k := copy(ring, t.ring[t.head:])
	copy(ring[k:], t.ring[:t.head])
	t.ring, t.head = ring, 0
}

// at returns the i-th oldest event, 0 <= i < n.
func (t *tail) at(i int) *store.Event {
	return t.ring[(t.head+i)&(len(t.ring)-1)]
}

// find returns the position of the first event with an index of at least
// index, n if there is none. ok is false if events from index on are missing.
func (t *tail) find(index uint64) (i int, ok bool) {
	if index < t.start {
		return 0, false
	}
	return sort.Search(t.n, func(i int) bool { return t.at(i).Index >= index }), true
}

// page copies events from position i on into buf and returns what it copied.
func (t *tail) page(i int, buf []*store.Event) []*store.Event {
	n := min(len(buf), t.n-i)
	for j := range n {
		buf[j] = t.at(i + j)
	}
	return buf[:n]
}

// eventOverhead estimates the bytes of an event apart from its keys and values: the Event, its two
// nodes, and the fixed part of its wire form.
const eventOverhead = 512

// eventSize is the memory an event keeps alive, in bytes, for bounding buffers.
// Keys and values count twice because the wire form repeats them.
func eventSize(e *store.Event) int {
	n := len(e.Node.Key.String()) + len(e.Node.Value)
	if e.Prev != nil {
		n += len(e.Prev.Key.String()) + len(e.Prev.Value)
	}
	return eventOverhead + 2*n
}
