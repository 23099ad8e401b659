package store

import "sync/atomic"

// Action is the kind of an event.
type Action uint8

// The actions of etcd v2. ActionGet only appears in responses to reads.
const (
	ActionGet Action = iota + 1
	ActionCreate
	ActionSet
	ActionUpdate
	ActionCompareAndSwap
	ActionDelete
	ActionCompareAndDelete
	ActionExpire
)

var actionNames = [...]string{
	ActionGet:              "get",
	ActionCreate:           "create",
	ActionSet:              "set",
	ActionUpdate:           "update",
	ActionCompareAndSwap:   "compareAndSwap",
	ActionDelete:           "delete",
	ActionCompareAndDelete: "compareAndDelete",
	ActionExpire:           "expire",
}

// String returns the "action" of the wire format.
func (a Action) String() string { return actionNames[a] }

// Removes reports whether the action takes its node out of the tree.
func (a Action) Removes() bool {
	return a == ActionDelete || a == ActionCompareAndDelete || a == ActionExpire
}

// Node is a file or a directory as a client sees it. Nodes are shared between
// goroutines once they are handed out and are not changed afterwards.
type Node struct {
	Key           Key
	Value         string // files only
	Dir           bool
	CreatedIndex  uint64
	ModifiedIndex uint64
	HasTTL        bool
	Expiration    int64   // wall clock of the accepting member, Unix nanoseconds; with HasTTL
	TTL           int64   // seconds left on the group clock, rounded up, never negative; with HasTTL
	Nodes         []*Node // children, in order of their keys; only Tree.ReadAll fills them in
}

// Event is one change of the tree, or the response to a read (ActionGet).
// It is immutable; all replicas make the same one for the same log entry.
type Event struct {
	Action  Action
	Node    *Node
	Prev    *Node  // the node before the change, nil if there was none
	Index   uint64 // for a change, its own index
	Refresh bool   // a TTL refresh: kept in the history, shown to no watcher (docs/internals/v2-contract.md §1.14)

	// removed reports whether the node at a key strictly below Node was taken
	// out of the tree by this event. It is nil unless a directory was removed.
	removed func(Key) bool

	encoded atomic.Pointer[[]byte]
}

// Removed reports whether a node existed at k and the event removed it together with an ancestor.
// Watchers of k receive such an event (docs/internals/v2-contract.md §2.2).
func (e *Event) Removed(k Key) bool {
	return e.removed != nil && k != e.Node.Key && e.Node.Key.Contains(k) && e.removed(k)
}

// WithoutValues returns a copy of the event with empty values, for a client that
// may not read them.
func (e *Event) WithoutValues() *Event {
	blank := func(n *Node) *Node {
		if n == nil {
			return nil
		}
		c := *n
		c.Value = ""
		return &c
	}
	return &Event{Action: e.Action, Node: blank(e.Node), Prev: blank(e.Prev), Index: e.Index, Refresh: e.Refresh}
}

// size returns how many bytes of keys and values the event holds.
func (e *Event) size() int {
	n := len(e.Node.Key.path) + len(e.Node.Value)
	if e.Prev != nil {
		n += len(e.Prev.Value)
	}
	return n
}

// Encoded returns the event's wire form, made by encode at the first call and
// shared from then on by the response, the watchers and the history (docs/internals/design.md §1).
// Concurrent first calls may both encode, but get the same slice: stalled writes are charged once for each copy, and a
// second one could cut off a client that is reading.
func (e *Event) Encoded(encode func(*Event) []byte) []byte {
	if p := e.encoded.Load(); p != nil {
		return *p
	}
	b := encode(e)
	e.encoded.CompareAndSwap(nil, &b)
	return *e.encoded.Load()
}
