package store

import (
	"errors"
	"testing"
)

// SmallIfShort gives the short tests small memtables, unless o sets the memory. Clearing full-sized ones
// would be half of their work. Without -short the same tests run with the product's sizes.
func (o Options) SmallIfShort() Options {
	if testing.Short() && o.MemoryBytes == 0 {
		o.MemoryBytes = 64 << 20
	}
	return o
}

// Spread is how far apart the deadlines of keys may be that were written at one
// reading of the group clock.
const Spread = spread

// SetLimits lowers the limits, so that small tests reach them.
func (o *Options) SetLimits(removed, expired, swept int) { o.limits = limits{removed, expired, swept} }

// Swept reports whether nothing is left of removed directories.
func (s *Store) Swept() bool {
	_, left := s.engine.Head().removals.unswept()
	return !left
}

// Tear simulates a power cut during a flush. Afterwards the store can only be closed.
func (s *Store) Tear(keep func() bool) error { return s.engine.SimulatePowerCut(keep) }

// SetFilterSize sets the number of events in each new block of the history filter.
func (s *Store) SetFilterSize(events int) {
	s.filter.mu.Lock()
	defer s.filter.mu.Unlock()
	s.filter.size = events
}

// Get is Read with everything in memory.
func (s *Store) Get(k Key, recursive bool) (*Event, Position, *Error) {
	r, rejected := s.Read(k, recursive)
	if rejected == nil && r.Tree != nil {
		rejected = gather(r.Event.Node, r.Tree)
	}
	if rejected != nil {
		return nil, r.Position, rejected
	}
	return r.Event, r.Position, nil
}

// GetAt is Get of the tree as it was right after the given index; an index above the
// frontier is the frontier.
func (s *Store) GetAt(k Key, recursive bool, index uint64) (*Event, *Error) {
	v, err := s.viewFrom(index)
	if err != nil {
		return nil, s.unreadable(err)
	}
	at := min(index, v.head.Frontier)
	n, rejected := s.find(&v, k, at)
	if rejected == nil && n.Dir {
		rejected = gather(n, newTree([]source{{s, v}}, k, recursive, at))
	} else {
		v.Release()
	}
	if rejected != nil {
		return nil, rejected
	}
	return &Event{Action: ActionGet, Node: n, Index: at}, nil
}

// gather reads a whole tree into its directory node, and closes the tree.
func gather(dir *Node, t *Tree) *Error {
	defer t.Close()
	t.page = 1 + int(t.at*37%400) // so that pages end anywhere
	nodes, err := t.ReadAll()
	if err != nil {
		var rejected *Error
		errors.As(err, &rejected)
		return rejected
	}
	dir.Nodes = nodes
	return nil
}

// Events is ReadHistory without a scope: all events with indexes from…to, at most max of them.
func (s *Store) Events(from, to uint64, max int) ([]*Event, error) {
	v, err := s.viewFromEvent(from)
	if err != nil {
		return nil, err
	}
	defer v.Release()
	to = min(to, v.head.Frontier)
	if max <= 0 || from > to {
		return nil, nil
	}
	return s.readEvents(&v, from, to, max)
}

// Unknown returns the keys of Gaps.
func (t *Tree) Unknown() (keys []Key) {
	for _, gap := range t.Gaps() {
		keys = append(keys, Key{path: gap.Path})
	}
	return keys
}

// ReadAll reads the rest of the listing into memory, and is meant for small trees. It returns the
// directory's children, with their descendants in Node.Nodes.
func (t *Tree) ReadAll() ([]*Node, error) {
	var root Node
	dirs := []*Node{&root} // by level
	for {
		e, err := t.Next()
		if err != nil || e == nil {
			return root.Nodes, err
		}
		n := e.Node
		if e.Large > 0 {
			if n.Value, err = t.Value(); err != nil {
				return nil, err
			}
		}
		parent := dirs[e.Level-1]
		parent.Nodes = append(parent.Nodes, &n)
		dirs = append(dirs[:e.Level], &n)
	}
}
