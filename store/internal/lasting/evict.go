package lasting

import (
	"math/bits"
	"slices"

	"github.com/witan-kv/witan/internal/changelist"
)

// tier says how long a node resists eviction.
//
// People undo their latest edits, so the oldest changes should go first. But by age alone, one busy writer would
// erase the past of all others. So Shrink drops by age in three rounds, each of which takes in one more tier. A round
// ends early when its tiers are down to a quarter of the room. Thus the newest changes stay, whatever their tier.
type tier uint8

const (
	churn  tier = iota // statuses, short-lived keys, and keys without an old version
	edited             // all others
	modest             // much smaller than its siblings, so it is not the reason for the shortage
)

// modestRatio is how many times a modest node is smaller than its typical sibling.
const modestRatio = 4

// victim is a change that Shrink may drop, or a node after its last change.
type victim struct {
	index uint64
	node  *node
	bytes int32 // 0 once it is chosen
	tier  tier  // of the node
}

// Shrink cuts the log to three quarters of limit if it is larger than limit.
// now is the index of the tree.
func (l *Log) Shrink(limit int, now uint64) {
	if l.size <= max(limit, nodeBytes) {
		return
	}
	l.journal.startOver()
	root, room := l.nodes[""], limit/4*3
	victims := make([]victim, 0, l.measure(root))
	l.cuts, l.recentCuts = [2]uint64{now, l.cuts[0]}, min(l.recentCuts+1, floodCuts)
	root.rank(false, &victims)
	var bytes [modest + 1]int
	for _, v := range victims {
		bytes[v.tier] += int(v.bytes)
	}
	excess, held := l.size-room, 0
	for round := range modest + 1 {
		held += bytes[round]
		if wanted := min(excess, held-room/4); wanted > 0 {
			chosen := chooseOldest(victims, round, wanted)
			excess, held = excess-chosen, held-chosen
		}
	}
	l.cut(root)
}

// chooseOldest dooms the oldest victims up to a tier, equals in their order, until they have the wanted bytes.
// There must be that many. It returns their bytes.
func chooseOldest(victims []victim, upTo tier, wanted int) (chosen int) {
	last, rest := cutoff(victims, upTo, wanted)
	for i := range victims {
		v := &victims[i]
		if v.tier > upTo || v.bytes == 0 || v.index > last || v.index == last && rest <= 0 {
			continue
		}
		if v.index == last {
			rest -= int(v.bytes)
		}
		v.node.doomed++
		chosen, v.bytes = chosen+int(v.bytes), 0
	}
	return chosen
}

// cutoff returns the highest index that chooseOldest needs, and the bytes that it needs at that index.
// It is a radix selection, because writes wait for it, and sorting takes several times as long.
func cutoff(victims []victim, upTo tier, wanted int) (index uint64, rest int) {
	const digitBits = 11
	index, highest := victims[0].index, victims[0].index
	for _, v := range victims {
		index, highest = min(index, v.index), max(highest, v.index)
	}
	for shift := bits.Len64(highest - index); shift > 0; {
		shift = max(shift-digitBits, 0)
		var bytes [1 << digitBits]int
		for _, v := range victims {
			if digit := (v.index - index) >> shift; v.tier <= upTo && v.index >= index && digit < 1<<digitBits {
				bytes[digit] += int(v.bytes)
			}
		}
		for digit := 0; digit < len(bytes) && bytes[digit] < wanted; digit++ {
			index, wanted = index+1<<shift, wanted-bytes[digit]
		}
	}
	return index, wanted
}

// measure sets the sizes of a subtree, and finds the keys that have changed before each of two cuts.
// It returns the number of nodes and changes.
func (l *Log) measure(n *node) int {
	n.size, n.values, n.doomed = int32(nodeBytes+len(n.path)+bytesOf(n.changes)), 0, 0
	for i := range n.changes {
		n.values += int32(len(n.changes[i].Old))
	}
	if i := firstAfter(n.changes, l.cuts[0]); i > 0 && i < len(n.changes) && n.changes[i-1].Index > l.cuts[1] {
		n.busy = true
	}
	count := 1 + len(n.changes)
	for _, child := range n.children {
		count += l.measure(child)
		n.size, n.values = n.size+child.size, n.values+child.values
	}
	return count
}

// rank sets the tiers of a measured subtree, lists its victims, and returns their highest index. A node has at least
// the tier and the index of its children, so it is chosen after them.
func (n *node) rank(small bool, victims *[]victim) (newest uint64) {
	if n.tier = edited; small {
		n.tier = modest
	} else if n.churns() {
		n.tier = churn
	}
	// The typical sibling is the one that holds the average byte. Many tiny ones would pull a plain mean down.
	var size, values float64
	for _, child := range n.children {
		size += float64(child.size) * float64(child.size) / float64(n.size)
		values += float64(child.values) * float64(child.size) / float64(n.size)
	}
	for _, child := range n.children {
		smaller := modestRatio*float64(child.size) < size
		if len(child.children) == 0 { // the size of a small key is mostly overhead
			smaller = (smaller || modestRatio*float64(child.values) < values) && !child.churns()
		}
		newest = max(newest, child.rank(small || smaller, victims))
		n.tier = max(n.tier, child.tier)
	}
	list := func(index uint64, bytes int) {
		*victims = append(*victims, victim{index: index, node: n, bytes: int32(bytes), tier: n.tier})
		newest = max(newest, index)
	}
	for i := range n.changes {
		list(n.changes[i].Index, n.changes[i].bytes())
	}
	list(max(newest, n.lost.any()), nodeBytes+len(n.path))
	return newest
}

// churns reports whether the key itself belongs to the tier churn.
func (n *node) churns() bool {
	if len(n.changes) == 0 { // without its name, an unkept path would count as lost
		return n.presumedExpiring || n.lost[changelist.Unkept] == n.lost[changelist.Lost]
	}
	first, last := &n.changes[0], n.last()
	shortLived := first.OldIndex == 0 && last.Removes && last.Above == 0 && last.Time-first.Time < settleTime.Milliseconds()
	return n.pace == constant || shortLived || !slices.ContainsFunc(n.changes, isEdit)
}

// isEdit reports whether c has replaced or removed a value.
func isEdit(c Change) bool { return c.OldIndex != 0 && !c.Equal }

// cut drops what Shrink has chosen in a subtree, and reports whether n itself must go.
func (l *Log) cut(n *node) (gone bool) {
	before, gone := l.size, int(n.doomed) > len(n.changes)
	l.evict(n, min(int(n.doomed), len(n.changes)))
	n.children = slices.DeleteFunc(n.children, func(child *node) bool {
		if !l.cut(child) {
			return false
		}
		l.fold(child, n)
		n.busy = true
		return true
	})
	n.crowded = n.crowded || l.size < before
	return gone
}

// evict drops the first count changes of n before their time.
func (l *Log) evict(n *node, count int) {
	for i := range count {
		if n.busy = true; isEdit(n.changes[i]) && n.cause() == changelist.Lost {
			l.evicted++
		}
	}
	l.dropOldest(n, count)
}

// TakeEvicted returns how many edits have been lost before their time since the last call. Statuses do not count.
func (l *Log) TakeEvicted() (count uint64) {
	count, l.evicted = l.evicted, 0
	return count
}

// fold drops an empty node, whose parent takes over its marks. The caller removes it from the parent's children.
// Readers can no longer be told its name, so what was unkept is now lost, unless it had a TTL.
func (l *Log) fold(n, above *node) {
	l.lose(above, n.lost.any(), changelist.Expiring)
	l.lose(above, n.lost[changelist.Lost], changelist.Lost)
	if unkept := n.lost[changelist.Unkept]; unkept > above.lost[changelist.Unkept] && !n.presumedExpiring {
		l.lose(above, unkept, changelist.Lost)
	}
	l.size -= nodeBytes + len(n.path)
	delete(l.nodes, n.path)
}
