package flatwatch

import (
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// node places a group in an interval tree. The tree is a treap: a search tree by range, and a heap by
// a seeded hash, which keeps it balanced whatever ranges clients choose. Nil is the empty tree. The
// methods that change a tree return its new root.
type node struct {
	left, right *group
	priority    uint64
	reach       string // the highest end in the subtree; empty means no bound
}

// less is the order of the search tree.
func (g *group) less(r keyrange.Range) bool {
	return g.Start < r.Start || g.Start == r.Start && g.End < r.End
}

// update computes g.reach after a child has changed, and returns g.
func (g *group) update() *group {
	g.reach = g.End
	for _, child := range [...]*group{g.left, g.right} {
		if child != nil {
			g.reach = keyrange.MaxEnd(g.reach, child.reach)
		}
	}
	return g
}

// insert adds n, whose range is not in the tree.
func (g *group) insert(n *group) *group {
	switch {
	case g == nil || n.priority > g.priority:
		n.left, n.right = g.split(n.Range)
		return n.update()
	case n.less(g.Range):
		g.left = g.left.insert(n)
	default:
		g.right = g.right.insert(n)
	}
	return g.update()
}

// remove deletes n, which is in the tree.
func (g *group) remove(n *group) *group {
	switch {
	case g == n:
		return g.left.join(g.right)
	case n.less(g.Range):
		g.left = g.left.remove(n)
	default:
		g.right = g.right.remove(n)
	}
	return g.update()
}

// split returns the trees of the ranges below s and of the others.
func (g *group) split(s keyrange.Range) (below, others *group) {
	switch {
	case g == nil:
		return nil, nil
	case g.less(s):
		g.right, others = g.right.split(s)
		return g.update(), others
	}
	below, g.left = g.left.split(s)
	return below, g.update()
}

// join adds a tree of higher ranges.
func (g *group) join(higher *group) *group {
	switch {
	case g == nil:
		return higher
	case higher == nil:
		return g
	case g.priority > higher.priority:
		g.right = g.right.join(higher)
		return g.update()
	}
	higher.left = g.join(higher.left)
	return higher.update()
}

// appendCovering appends the live watchers in the tree that want e. It takes logarithmic time for
// each range that has e's key.
func (g *group) appendCovering(dst []*hub.Watcher[event, filter], e event) []*hub.Watcher[event, filter] {
	key := e.bare.Kv.Key
	for ; g != nil && keyrange.Below(key, g.reach); g = g.right {
		dst = g.left.appendCovering(dst, e)
		if string(key) < g.Start {
			break
		}
		if keyrange.Below(key, g.End) {
			dst = g.appendLive(dst, e)
		}
	}
	return dst
}
