package store

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// Spread is how far apart the deadlines of keys may be that were written at one
// reading of the group clock.
const Spread = spread

// SetLimits makes steps small: how many nodes are removed with a directory at once, how many
// expire at once, and how many places are swept at once.
func (o *Options) SetLimits(removed, expired, swept int) { o.limits = limits{removed, expired, swept} }

// Swept reports whether nothing is left of removed directories.
func (s *Store) Swept() bool {
	_, left := s.kv.current().removals.unswept()
	return !left
}

// Tear does what a power cut does to a commit: of what is pending, entries that
// keep says yes to are on the disk, and the ledger does not vouch for them. The
// store is of no use afterwards but to be closed.
func (s *Store) Tear(keep func() bool) error {
	s.commit.committing.Lock()
	defer s.commit.committing.Unlock()
	s.applyMu.Lock()
	g := s.kv.rotate()
	s.applyMu.Unlock()
	db := s.kv.db
	batch := db.guard.NewWriter()
	defer batch.Cancel()
	err := db.entries(g, s.trimmable(), func(e badgerguard.Entry) error {
		if !keep() {
			return nil
		}
		return batch.Add(e)
	})
	s.commit.fail(errors.New("power cut"))
	return errors.Join(err, batch.Flush())
}

// SetFilterSize makes blocks of the history's filter from now on that many events long.
func (s *Store) SetFilterSize(events int) {
	s.filter.mu.Lock()
	defer s.filter.mu.Unlock()
	s.filter.size = events
}

// Get is Read with everything in memory.
func (s *Store) Get(k Key, recursive bool) (*Event, Position, *Error) {
	r, refused := s.Read(k, recursive)
	if refused == nil && r.Tree != nil {
		refused = gather(r.Event.Node, r.Tree)
	}
	if refused != nil {
		return nil, r.Position, refused
	}
	return r.Event, r.Position, nil
}

// GetAt is Get of the tree as it was right after the given index; an index above the
// frontier is the frontier.
func (s *Store) GetAt(k Key, recursive bool, index uint64) (*Event, *Error) {
	v, err := s.kv.since(index)
	if err != nil {
		return nil, s.unreadable(err)
	}
	at := min(index, v.head.frontier)
	n, refused := s.find(&v, k, at)
	if refused == nil && n.Dir {
		refused = gather(n, newTree([]source{{s, v}}, k, recursive, at))
	} else {
		v.release()
	}
	if refused != nil {
		return nil, refused
	}
	return &Event{Action: ActionGet, Node: n, Index: at}, nil
}

// gather reads a tree into the directory it is of and closes it.
func gather(dir *Node, t *Tree) *Error {
	defer t.Close()
	t.page = 1 + int(t.at*37%400) // so that pages end anywhere
	nodes, err := t.ReadAll()
	if err != nil {
		var refused *Error
		errors.As(err, &refused)
		return refused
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
	defer v.release()
	to = min(to, v.head.frontier)
	if max <= 0 || from > to {
		return nil, nil
	}
	return s.readEvents(&v, from, to, max)
}

// children calls each for the nodes in dir at index at, in order of their
// names, until it returns false.
func (v *view) children(dir Key, at uint64, each func(place string, k Key, r *record) bool) error {
	prefix := childrenPrefix(dir)
	var failed error
	err := v.scanSince(prefix, after(prefix), at, v.head.removals.since(dir.path, at), func(place string, p version) bool {
		r, err := decodeRecord(p.value, p.index)
		if err != nil {
			failed = fmt.Errorf("store: read node: %w", err)
			return false
		}
		return each(place, dir.Child(place[len(prefix):]), &r)
	})
	if err == nil {
		err = failed
	}
	return err
}
