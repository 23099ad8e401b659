// Package plan turns the difference between two trees into conditional writes.
//
// Each write requires its node to be unchanged since it was read, so concurrent changes are not
// overwritten. A plan keeps no state: after an interruption, comparing again gives the remaining
// changes.
package plan

import (
	"iter"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

// Plan is the difference between two trees. It makes its changes as they are asked for, since they
// take several times the memory of the trees.
type Plan struct {
	wanted    *treefile.Tree
	unchanged []bool         // by position in wanted
	old       *treefile.Tree // the current nodes that are replaced or removed
	read      *readSet

	// Spellings has warnings about the first few nodes that a merge leaves, and that conflict with a wanted key in env.
	Spellings []string
}

// ConflictError says that a merge would have to turn a key into a directory, or back.
type ConflictError struct{ old treefile.Node }

func (e *ConflictError) Error() string {
	if e.old.Dir {
		return e.old.Key + " is a directory and would become a key"
	}
	return e.old.Key + " is a key and would become a directory"
}

// differ compares the current nodes, one by one, with a wanted tree.
type differ struct {
	wanted    *treefile.Tree
	prune     bool
	unchanged []bool
	old       treefile.Builder
	read      *readSet
	spellings []string
}

func newDiffer(wanted *treefile.Tree, prune bool) *differ {
	return &differ{wanted: wanted, prune: prune, unchanged: make([]bool, wanted.Len()), read: newReadSet(wanted, prune)}
}

// add takes a current node.
func (d *differ) add(old treefile.Node) error {
	i, found := d.wanted.Find(old.Key)
	_, inList := d.wanted.ListOf(old.Key)
	replaces := d.prune || inList
	if !found {
		if replaces {
			d.old.Add(old)
		} else {
			d.leave(old)
		}
		d.read.add(old, false)
		return nil
	}
	switch n := d.wanted.At(i); {
	case n.Dir != old.Dir && !replaces:
		return &ConflictError{old}
	case n.Dir && old.Dir && n.TTL == 0 && !d.prune: // writing into a directory that expires must not make it permanent
		d.unchanged[i] = true
	case n.Dir != old.Dir, n.Value != old.Value, !expireAlike(n, old):
		d.old.Add(old)
	default:
		d.unchanged[i] = true
	}
	d.read.add(old, d.unchanged[i])
	return nil
}

// leave records the warnings about a current node that a merge does not touch.
func (d *differ) leave(old treefile.Node) {
	if warning := d.wanted.SpellingConflict(old); warning != "" && len(d.spellings) < treefile.MaxConflictWarnings {
		d.spellings = append(d.spellings, warning)
	}
}

// ttlSlack is the seconds by which a TTL may run down between the reads of two trees.
const ttlSlack = 10

// expireAlike reports whether two nodes have the same lease. Without leases, a node with a TTL is always
// written, unless both trees have the very same version of it. A directory keeps its index when its TTL changes.
func expireAlike(a, b treefile.Node) bool {
	if a.Lease != 0 || b.Lease != 0 {
		return a.Lease == b.Lease
	}
	if a.TTL == 0 || b.TTL == 0 {
		return a.TTL == b.TTL
	}
	return a.Index == b.Index && (!a.Dir || max(a.TTL-b.TTL, b.TTL-a.TTL) <= ttlSlack)
}

func (d *differ) plan() *Plan {
	return &Plan{wanted: d.wanted, unchanged: d.unchanged, old: d.old.Tree(d.wanted.Layout, d.wanted.Root), read: d.read, Spellings: d.spellings}
}

// Replace returns the plan that makes current equal to wanted.
func Replace(current, wanted *treefile.Tree) *Plan {
	d := newDiffer(wanted, true)
	for n := range current.All() {
		_ = d.add(n) // only a merge has conflicts
	}
	return d.plan()
}

// keepOld takes nodes out of those that the plan replaces or removes.
func (p *Plan) keepOld(stays map[string]bool) {
	var old treefile.Builder
	for n := range p.old.All() {
		if !stays[n.Key] {
			old.Add(n)
		}
	}
	p.old = old.Tree(p.old.Layout, p.old.Root)
}

// ByKey yields the changes in the order of their keys, for showing them.
func (p *Plan) ByKey() iter.Seq[undo.Step] {
	return func(yield func(undo.Step) bool) {
		next := 0 // in p.old
		for i, unchanged := range p.unchanged {
			if unchanged {
				continue
			}
			c := undo.Step{New: new(p.wanted.At(i))}
			for ; next < p.old.Len() && p.wanted.Layout.Compare(p.old.At(next).Key, c.New.Key) <= 0; next++ {
				if old := p.old.At(next); old.Key == c.New.Key && old.Dir == c.New.Dir {
					c.Old = &old
				} else if !yield(undo.Step{Old: &old}) {
					return
				}
			}
			c.Implied = c.Old == nil && p.isImplied(i)
			if !yield(c) {
				return
			}
		}
		for ; next < p.old.Len(); next++ {
			if !yield(undo.Step{Old: new(p.old.At(next))}) {
				return
			}
		}
	}
}

// isImplied reports whether writing what is below the wanted node at i creates that node too.
func (p *Plan) isImplied(i int) bool {
	n := p.wanted.At(i)
	return n.Dir && n.TTL == 0 && strings.Count(n.Key, "/") < undo.MaxDepth &&
		i+1 < p.wanted.Len() && !p.unchanged[i+1] && treefile.Within(p.wanted.At(i+1).Key, n.Key)
}

// InOrder yields the changes in the order in which they are made: parents are written before their
// children and removed after them. Removals come last, unless their nodes are in the way.
func (p *Plan) InOrder() iter.Seq[undo.Step] {
	return func(yield func(undo.Step) bool) {
		if !p.removals(true, yield) {
			return
		}
		for c := range p.ByKey() {
			if c.New != nil && !yield(c) {
				return
			}
		}
		p.removals(false, yield)
	}
}

// removals yields either the removals that are in the way of a write, or the others.
func (p *Plan) removals(inTheWay bool, yield func(undo.Step) bool) (goOn bool) {
	for i := p.old.Len() - 1; i >= 0; i-- {
		old := p.old.At(i)
		at, found := p.wanted.Find(old.Key)
		if found && p.wanted.At(at).Dir == old.Dir {
			continue
		}
		belowValue := p.wanted.Layout == treefile.V2 && at > 0 && !p.wanted.At(at-1).Dir && treefile.Within(old.Key, p.wanted.At(at-1).Key)
		if (found || belowValue) == inTheWay && !yield(undo.Step{Old: &old}) {
			return false
		}
	}
	return true
}

// Count returns the number of changes.
func Count(changes iter.Seq[undo.Step]) (n int) {
	for range changes {
		n++
	}
	return n
}
