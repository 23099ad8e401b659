package lasting

import (
	"slices"

	"github.com/witan-kv/witan/internal/changelist"
)

// A journal without details says where changes are missing, but not why, so Load treats every gap as Lost. Most gaps
// only come from keys with a TTL, and reporting those as losses would fail rollbacks that are complete. InferCauses
// tells the two apart from the present tree and from what the log has kept.
//
// An inferred cause is stored as Unkept and never as Expiring. A rollback deletes the permanent keys that it does
// not find below an Expiring gap, so a wrong guess there could delete a setting.

// minCrowd is the fewest expiring keys in a directory that can explain why some of its entries were evicted.
const minCrowd = 100

// Present describes a path in the present tree.
type Present struct {
	Exists, Dir, HasTTL bool
}

// Tree gives InferCauses the facts that only the store knows.
type Tree struct {
	Lookup  func(path string) Present
	Skipped func(path string) bool // reports whether the path is in a directory that keeps no versions
	IsDir   func(version string) bool
}

type inference struct {
	log    *Log
	tree   Tree
	crowds map[*node]bool // caches crowdedByExpiring
}

// InferCauses finds, after Load, the gaps from a journal without details that are not losses. A journal with
// details needs it too, because it may have been converted and node.presumedExpiring is not stored.
func (l *Log) InferCauses(tree Tree) {
	in := inference{log: l, tree: tree, crowds: map[*node]bool{}}
	l.measure(l.nodes[""])
	l.nodes[""].walk(in.classify)
}

// classify infers the cause of the gap at n. Its parent must have been classified.
func (in *inference) classify(n *node) {
	l := in.log
	if n.lost[changelist.Unkept] <= l.floor || n.pace == constant {
		return
	}
	if l.details && n.lost[changelist.Unkept] == n.lost[changelist.Lost] {
		return
	}
	var inherited losses
	if n.path != "" {
		inherited = l.nodes[parent(n.path)].lost
	}
	now := in.tree.Lookup(n.path)
	skipped := in.tree.Skipped(n.path)
	n.presumedExpiring = !skipped && in.hadTTL(n, now)
	if l.details {
		return
	}
	sharesParentsGap := n.lost.any() == inherited.any()
	if skipped || n.presumedExpiring || sharesParentsGap || !in.mayHideSettings(n, now) {
		n.lost[changelist.Lost] = min(n.lost.any(), inherited[changelist.Lost])
	}
}

// hadTTL reports whether a TTL on the path itself explains its gap.
func (in *inference) hadTTL(n *node, now Present) bool {
	// Shrink leaves the log about three quarters full, so a much smaller log has probably evicted nothing.
	neverFull := in.log.size < in.log.limit/2
	switch {
	case now.HasTTL:
		return len(n.changes) == 0 || neverFull && !in.wasRemoved(n)
	case now.Exists || len(n.changes) > 0:
		return false
	default: // it has expired, or it was deleted and that change was evicted
		return neverFull || in.crowdedByExpiring(in.log.nodes[parent(n.path)])
	}
}

// mayHideSettings reports whether the gap at n may stand for permanent keys whose names are no longer known.
func (in *inference) mayHideSettings(n *node, now Present) bool {
	if !now.Dir && len(n.children) == 0 && !slices.ContainsFunc(n.changes, in.replacesDir) {
		return false
	}
	return !now.Exists || in.wasRemoved(n) || !in.crowdedByExpiring(n)
}

func (in *inference) replacesDir(c Change) bool { return c.Old != "" && in.tree.IsDir(c.Old) }

// wasRemoved reports whether n was removed as a permanent directory, whose keys may have been too many to keep.
func (in *inference) wasRemoved(n *node) bool {
	return slices.ContainsFunc(n.changes, func(c Change) bool { return c.Removes && in.replacesDir(c) })
}

// crowdedByExpiring reports whether expiring keys take three quarters of the memory of dir. Eviction drops those
// first, so a directory that has lost edits is filled with edits instead.
func (in *inference) crowdedByExpiring(dir *node) bool {
	if crowded, cached := in.crowds[dir]; cached {
		return crowded
	}
	var count, size int32
	for _, child := range dir.children {
		if len(child.changes) > 0 || child.values > 0 {
			continue
		}
		if now := in.tree.Lookup(child.path); now.HasTTL || !now.Exists {
			count++
			size += child.size
		}
	}
	in.crowds[dir] = count >= minCrowd && size >= dir.size/4*3
	return in.crowds[dir]
}
