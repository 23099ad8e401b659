package lasting

import (
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/timeindex"
)

func firstAfter(changes []Change, index uint64) int {
	return sort.Search(len(changes), func(i int) bool { return changes[i].Index > index })
}

// At returns the change whose Old was current at an index, or nil.
func At(changes []Change, index uint64) *Change {
	if i := firstAfter(changes, index); i < len(changes) && changes[i].Old != "" && changes[i].OldIndex <= index {
		return &changes[i]
	}
	return nil
}

// Changes returns the changes of a key, oldest first. The log never modifies them.
func (l *Log) Changes(path string) []Change {
	if n := l.nodes[path]; n != nil {
		n.shared = true
		return n.changes
	}
	return nil
}

// Has reports whether the log has a trace of path, if only that of an expiring key.
func (l *Log) Has(path string) bool { return l.nodes[path] != nil }

// KnownFrom returns the index above which no change of a key is missing or forgotten.
func (l *Log) KnownFrom(path string) uint64 {
	from := max(l.floor, l.nearest(path).lost.any())
	for _, c := range slices.Backward(l.Changes(path)) {
		if c.Forgotten {
			return max(from, c.Index)
		}
	}
	return from
}

// Query asks for a subtree at an index, which must not be below the floor.
type Query struct {
	Index     uint64
	NameBytes int // the length of all unknown paths together, above which directories stand for their keys
	// Found gets each change whose Old was current at Index, and reports whether that is a directory.
	Found func(path string, c *Change) (dir bool)

	nodes map[string]*node // of the log that is read
}

// Read finds the replaced versions of path, of its ancestors, and of depth levels below it. It returns the paths
// at or below which other keys may have existed that have changed since.
func (l *Log) Read(path string, depth int, q Query) []changelist.Gap {
	for above := path; above != ""; {
		above = parent(above)
		if c := At(l.Changes(above), q.Index); c != nil {
			q.Found(above, c)
		}
	}
	if n := l.nodes[path]; n != nil {
		q.nodes = l.nodes
		return q.read(n, depth)
	}
	if cause, missing := l.nearest(path).lost.after(q.Index); missing {
		return []changelist.Gap{{Path: path, Cause: cause}}
	}
	return nil
}

// after returns the worst cause for which a change after index is missing.
func (m losses) after(index uint64) (worst changelist.Cause, missing bool) {
	for cause, last := range m {
		if last > index {
			worst, missing = changelist.Cause(cause), true
		}
	}
	return worst, missing
}

func (q *Query) read(n *node, depth int) []changelist.Gap {
	cause, missing := n.lost.after(q.Index)
	if i := firstAfter(n.changes, q.Index); i < len(n.changes) {
		switch c := &n.changes[i]; {
		case c.OldIndex > q.Index && !c.Removes: // it may have lost its TTL since, and must not pass for a new key
			cause = max(cause, changelist.Unkept)
		case c.OldIndex > q.Index:
		case c.Forgotten:
			cause, missing = changelist.Lost, true
		case c.Old != "" && !q.Found(n.path, c):
			return nil
		}
	}
	var gaps []changelist.Gap
	for i := 0; depth > 0 && i < len(n.children); i++ {
		gaps = append(gaps, q.read(n.children[i], depth-1)...)
	}
	if missing {
		gaps = cover(gaps, changelist.Gap{Path: n.path, Cause: cause})
	}
	return q.shorten(gaps, n.path)
}

// cover adds a gap, in place of those below it that are no worse.
func cover(below []changelist.Gap, top changelist.Gap) []changelist.Gap {
	return append(slices.DeleteFunc(below, func(g changelist.Gap) bool { return g.Cause <= top.Cause }), top)
}

// causeBytes is charged for the cause of a gap. That word is longer, but unlike a path it is never escaped.
const causeBytes = 4

// shorten lets the children of dir, or else dir, stand for the gaps below them until the names fit. It begins with
// the gaps of expiring keys, which hide nothing else however wide they are. Any other gap becomes a loss when it widens.
func (q *Query) shorten(gaps []changelist.Gap, dir string) []changelist.Gap {
	fits := func() bool {
		size := 0
		for _, g := range gaps {
			size += len(g.Path) + causeBytes
		}
		return size <= q.NameBytes || len(gaps) == 1 && gaps[0].Path == dir
	}
	if fits() {
		return gaps
	}
	for i, g := range gaps {
		if g.Cause == changelist.Unkept && q.nodes[g.Path].presumedExpiring {
			gaps[i].Cause = changelist.Expiring
		}
	}
	for _, cause := range [...]changelist.Cause{changelist.Expiring, changelist.Lost} {
		if fits() || !slices.ContainsFunc(gaps, func(g changelist.Gap) bool { return g.Cause <= cause }) {
			continue
		}
		for i, g := range gaps {
			start := min(len(dir)+1, len(g.Path))
			if slash := strings.IndexByte(g.Path[start:], '/'); slash >= 0 && (g.Cause == changelist.Expiring) == (cause == changelist.Expiring) {
				gaps[i] = changelist.Gap{Path: g.Path[:start+slash], Cause: cause}
			}
		}
		if gaps = slices.Compact(gaps); !fits() {
			gaps = cover(gaps, changelist.Gap{Path: dir, Cause: cause})
		}
	}
	return gaps
}

// Key is what the log has of one path. The log never modifies it.
type Key struct {
	Path         string
	Changes      []Change
	Unkept, Lost uint64 // the last change that is missing for that cause or a worse one
	Busy         bool   // see changelist.BusyChanges
}

// Keys yields path, and then the paths below it. The log may change between two steps: a change that is dropped
// meanwhile has been yielded already, or raises a mark that is yet to be yielded, or the floor.
func (l *Log) Keys(path string) iter.Seq[Key] {
	return func(yield func(Key) bool) {
		top := l.nearest(path)
		if top.path != path {
			top = &node{path: path, lost: top.lost}
		}
		for stack := []*node{top}; len(stack) > 0; {
			n := stack[len(stack)-1]
			stack, n.shared = append(stack[:len(stack)-1], n.children...), true
			if !yield(Key{n.path, n.changes, n.lost[changelist.Unkept], n.lost[changelist.Lost], n.pace != calm}) {
				return
			}
		}
	}
}

// Stamps returns the times of all changes and marks, in no order and with duplicates. expire is the Action of an expiry.
//
// They suffice to read at a time. A change between the last stamp before that time and the time itself is not in
// the log, so its key is unknown at the index of that stamp. All other keys are the same at both moments.
func (l *Log) Stamps(expire uint8) (stamps []timeindex.Stamp) {
	l.nodes[""].walk(func(n *node) {
		for i := range n.changes {
			c := &n.changes[i]
			stamps = append(stamps, timeindex.Stamp{Index: c.Index, Time: c.Time, Continues: c.Continues, Expiry: c.Action == expire})
		}
	})
	for _, m := range l.marks {
		stamps = append(stamps, m.Stamp)
	}
	return stamps
}

// TimeOf returns the time of the first mark in [from, to], or 0.
func (l *Log) TimeOf(from, to uint64) int64 {
	for _, m := range l.marks {
		if from <= m.Index && m.Index <= to {
			return m.Time
		}
	}
	return 0
}
