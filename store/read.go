package store

import (
	"errors"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Position identifies the state of a group that a read has seen.
type Position struct {
	Index     uint64 // the frontier
	RaftIndex uint64 // log entries up to here were applied
}

// Reading is the result of a read.
type Reading struct {
	Event *Event // ActionGet. The node of a directory has no Nodes

	// Tree lists the contents of a directory, and is nil for a file. The caller must close it.
	Tree *Tree

	Position // not set by ReadRoot, which reads several groups
}

// Read returns the node at k. For a directory it also returns a listing of the children or, with
// recursive, of all descendants. A missing node is an error (docs/internals/v2-contract.md §1.7).
func (s *Store) Read(k Key, recursive bool) (Reading, *Error) {
	v, err := s.currentView()
	if err != nil {
		return Reading{}, s.unreadable(err)
	}
	at := v.head.Frontier
	r := Reading{Position: Position{Index: at, RaftIndex: v.head.RaftIndex}}
	n, rejected := s.find(&v, k, at)
	s.counts.read(rejected)
	if rejected != nil {
		v.Release()
		return r, rejected
	}
	r.Event = &Event{Action: ActionGet, Node: n, Index: at}
	if n.Dir {
		r.Tree = newTree([]source{{s, v}}, k, recursive, at)
	} else {
		v.Release()
	}
	return r, nil
}

// ReadRoot is like Read for the root as it was right after index, merged over the stores of all groups. Every
// store must have reached index. The error has code 401 if index is too old.
func ReadRoot(stores []*Store, recursive bool, index uint64) (Reading, *Error) {
	var sources []source
	for _, s := range stores {
		v, err := s.viewFrom(index)
		if err != nil {
			for i := range sources {
				sources[i].view.Release()
			}
			return Reading{}, s.unreadable(err)
		}
		sources = append(sources, source{s, v})
	}
	return Reading{
		Event: &Event{Action: ActionGet, Node: &Node{Dir: true}, Index: index},
		Tree:  newTree(sources, Key{}, recursive, index),
	}, nil
}

// unreadable converts the error of a failed read into an error for the client.
func (s *Store) unreadable(err error) *Error {
	h := s.engine.Head()
	if errors.Is(err, mvcc.ErrCompacted) {
		return &Error{Code: CodeEventIndexCleared, Cause: err.Error(), Index: h.Frontier}
	}
	return &Error{Code: CodeRaftInternal, Cause: s.failIfDamaged(err).Error(), Index: h.Frontier}
}

// find returns the node at k as it was at the given index, without its children.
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

// missing is txn.missing for a read at the given index.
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
