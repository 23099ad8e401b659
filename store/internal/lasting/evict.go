package lasting

import (
	"cmp"
	"slices"
	"time"
)

const (
	maxChanges = 1000    // of one key
	largeBytes = 2 << 10 // of a version

	// All busy nodes together may add flushAllowance bytes for each flush, and save up to maxAllowance.
	flushAllowance = 16 << 10
	maxAllowance   = 1 << 20

	// settleTime is the age from which a version is admitted even to a busy node.
	settleTime = 10 * time.Minute
)

// Admits reports whether the caller must pass a change to Add or Lose. If not, the change has been noted as lost.
// oldIndex and oldBytes describe the version that it replaces, and are 0 if there is none.
//
// Under heavy load nearly every version would be copied, written and evicted within seconds. So keys and
// directories that have been cut before share a small allowance, and beyond it a change costs only a lookup.
// While cuts follow each other, so do all large versions in a directory that has been cut.
func (l *Log) Admits(path string, index, oldIndex uint64, oldBytes int) bool {
	flood := oldBytes >= largeBytes && l.cutsInTick > 1 && l.nearest(parent(path)).crowded
	switch n := l.nearest(path); {
	case !flood && (!n.busy || oldIndex != 0 && oldIndex <= l.settled):
	case l.allowance > 0:
		l.allowance -= nodeBytes + changeBytes + len(path) + oldBytes
	default:
		l.lose(n, index)
		return false
	}
	return true
}

// Shrink cuts the log to three quarters of limit if it is larger than limit.
// now is the index of the tree.
func (l *Log) Shrink(limit int, now uint64) {
	if l.size <= max(limit, nodeBytes) {
		return
	}
	l.journal.startOver()
	root := l.nodes[""]
	l.measure(root, now)
	l.cuts, l.cutsInTick = [2]uint64{now, l.cuts[0]}, l.cutsInTick+1
	l.fit(root, limit/4*3)
}

// measure sets the sizes and lives of a subtree, and finds the keys that have changed before each of two cuts.
func (l *Log) measure(n *node, now uint64) {
	n.size, n.life = nodeBytes+len(n.path)+bytesOf(n.changes), 0
	if len(n.changes) > 0 {
		first, last, end := &n.changes[0], &n.changes[len(n.changes)-1], now
		if i := firstAfter(n.changes, l.cuts[0]); i > 0 && i < len(n.changes) && n.changes[i-1].Index > l.cuts[1] {
			n.busy = true
		}
		if last.Removes {
			end = last.Index
		}
		if n.life = end - cmp.Or(first.OldIndex, first.Index); len(n.changes) == 1 && first.Old == "" {
			n.life /= 4 // a creation holds no value
		}
	}
	for _, child := range n.children {
		l.measure(child, now)
		n.size, n.life = n.size+child.size, max(n.life, child.life)
	}
}

// fit cuts a measured subtree to room bytes.
//
// Dropping the oldest changes would let one busy writer erase the past of all others. So each directory divides
// its room. Half is reserved for its children in equal shares. The rest goes first to those with the longest life
// per byte, which puts quiet settings before keys that are rewritten often, short-lived keys and huge directories.
// No child takes more than half of what is left while others need it.
func (l *Log) fit(n *node, room int) {
	if n.size <= room {
		return
	}
	n.crowded = true
	room -= nodeBytes + len(n.path)
	own, count := bytesOf(n.changes), 0
	wanted := n.size - nodeBytes - len(n.path) - own // by the children that have not had their turn
	for ; count < len(n.changes) && own > max(room/2, room-wanted); count++ {
		own, n.busy = own-n.changes[count].bytes(), true
	}
	l.dropOldest(n, count)
	room -= own

	slices.SortFunc(n.children, func(a, b *node) int {
		return cmp.Compare(float64(b.life)*float64(a.size), float64(a.life)*float64(b.size))
	})
	share := room / 2 / max(len(n.children), 1)
	var kept []*node
	for i, child := range n.children {
		wanted -= child.size
		reserved, before := share*(len(n.children)-i-1), l.size
		if given := max(share, (room-reserved)/2, room-wanted); given >= nodeBytes+len(child.path) {
			l.fit(child, given)
			kept = append(kept, child)
		} else {
			l.fold(child, n)
			n.busy = true
		}
		room -= child.size - (before - l.size)
	}
	n.children = kept
}

// fold drops a subtree, whose parent takes over its marks. The caller removes it from the parent's children.
func (l *Log) fold(top, above *node) {
	top.walk(func(n *node) {
		l.dropOldest(n, len(n.changes))
		l.lose(above, n.lost)
		l.size -= nodeBytes + len(n.path)
		delete(l.nodes, n.path)
	})
}
