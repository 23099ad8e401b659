package watch

import (
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// filter is what a watcher keeps of its Request.
type filter struct {
	scope store.Scope
	guard Guard

	// The watcher's place in the tree while it is live, guarded by the hub's lock.
	node *treeNode
	slot int
}

// rules implements hub.Rules for the events of the key tree.
type rules struct{}

func (*rules) Index(e *store.Event) uint64 { return e.Index }

func (*rules) Size(e *store.Event) int { return eventSize(e) }

func (*rules) Matches(f *filter, e *store.Event) bool { return f.scope.Includes(e) }

func (*rules) Access(f *filter) hub.Access {
	if f.guard == nil {
		return hub.Allowed
	}
	return hub.Access(f.guard.Check(f.scope))
}

func (*rules) Redact(f *filter, e *store.Event) *store.Event {
	if e.Node.Key == f.scope.Key {
		return e.WithoutValues()
	}
	return e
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
