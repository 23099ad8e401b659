package store

import (
	"errors"
	"fmt"
)

// Position says where in the group's history an answer stands.
type Position struct {
	Index     uint64 // the frontier
	RaftIndex uint64 // log entries up to here were applied
}

// Reading is the answer to a read.
type Reading struct {
	Event *Event // ActionGet. The node of a directory has no Nodes

	// Tree is what is in the directory that was read, nil of a file. Whoever gets it closes it.
	Tree *Tree

	Position // of the tree that was read; ReadRoot leaves it to the caller, who knows the groups
}

// Read returns the node at k, and of a directory its children, or with
// recursive all below it. A node that is not there is a *Error (contract §1.7).
func (s *Store) Read(k Key, recursive bool) (Reading, *Error) {
	v, err := s.kv.latest()
	if err != nil {
		return Reading{}, s.unreadable(err)
	}
	return s.read(&v, k, recursive, v.head.frontier)
}

// ReadAt is Read of the tree as it was right after index, which is not above the
// frontier. TTLs are those of now. The error has code 401 if that tree is no longer kept.
func (s *Store) ReadAt(k Key, recursive bool, index uint64) (Reading, *Error) {
	v, err := s.kv.since(index)
	if err != nil {
		return Reading{}, s.unreadable(err)
	}
	return s.read(&v, k, recursive, index)
}

// read releases v, or hands it to the Tree that it returns.
func (s *Store) read(v *view, k Key, recursive bool, at uint64) (Reading, *Error) {
	r := Reading{Position: Position{Index: at, RaftIndex: v.head.raftIndex}}
	n, refused := s.find(v, k, at)
	s.counts.read(refused)
	if refused != nil {
		v.release()
		return r, refused
	}
	r.Event = &Event{Action: ActionGet, Node: n, Index: at}
	if n.Dir {
		r.Tree = newTree([]source{{s, *v}}, k, recursive, at)
	} else {
		v.release()
	}
	return r, nil
}

// ReadRoot returns the root of the tree that the stores of all groups make up, as it was
// right after index, which none of them is behind. TTLs are those of now. The error has
// code 401 if that tree is no longer kept.
func ReadRoot(stores []*Store, recursive bool, index uint64) (Reading, *Error) {
	var parts []source
	for _, s := range stores {
		v, err := s.kv.since(index)
		if err != nil {
			for i := range parts {
				parts[i].view.release()
			}
			return Reading{}, s.unreadable(err)
		}
		parts = append(parts, source{s, v})
	}
	return Reading{
		Event: &Event{Action: ActionGet, Node: &Node{Dir: true}, Index: index},
		Tree:  newTree(parts, Key{}, recursive, index),
	}, nil
}

// unreadable turns a broken read into an answer.
func (s *Store) unreadable(err error) *Error {
	h := s.kv.current()
	if errors.Is(err, errGone) {
		return &Error{Code: CodeEventIndexCleared, Cause: err.Error(), Index: h.frontier}
	}
	return &Error{Code: CodeRaftInternal, Cause: s.failIfDamaged(err).Error(), Index: h.frontier}
}

// find returns the node at k as it was at the given index, without what is in it.
func (s *Store) find(v *view, k Key, at uint64) (*Node, *Error) {
	if k.IsRoot() {
		return &Node{Dir: true}, nil
	}
	r, found, err := v.record(k, at)
	if err != nil {
		return nil, s.unreadable(err)
	}
	if !found {
		return nil, v.missing(k, at)
	}
	return r.node(k, v.head.clock), nil
}

// usualPlace is the length of a place that a look-up makes without allocating.
const usualPlace = 128

// record reads the node at k as it was at the given index. k is not the root.
func (v *view) record(k Key, at uint64) (r record, found bool, err error) {
	var buf [usualPlace]byte
	value, index, found, err := v.get(appendNodeKey(buf[:0], k), at)
	if err != nil || !found {
		return record{}, false, err
	}
	r, err = decodeRecord(value, index)
	if err != nil {
		return record{}, false, fmt.Errorf("store: read node: %w", err)
	}
	return r, true, nil
}

// missing says why there was no node at k. See step.missing.
func (v *view) missing(k Key, at uint64) *Error {
	var failed error
	above := record{dir: true}
	ancestor, missing := k.nearest(func(parent Key) bool {
		r, found, err := v.record(parent, at)
		if found {
			above = r
		}
		if err != nil && failed == nil {
			failed = err
		}
		return found
	})
	switch {
	case failed != nil:
		return &Error{Code: CodeRaftInternal, Cause: failed.Error(), Index: at}
	case !above.dir:
		return &Error{Code: CodeNotDir, Cause: ancestor.String(), Index: at}
	}
	return &Error{Code: CodeKeyNotFound, Cause: missing.String(), Index: at}
}
