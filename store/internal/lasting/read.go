package lasting

import (
	"sort"

	"github.com/witan-kv/witan/internal/timeindex"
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
		return n.changes
	}
	return nil
}

// KnownFrom returns the index above which no change of a key is missing.
func (l *Log) KnownFrom(path string) uint64 { return max(l.floor, l.nearest(path).lost) }

// Query asks for a subtree at an index, which must not be below the floor.
type Query struct {
	Index     uint64
	NameBytes int // the length of all unknown paths together, above which directories stand for their keys
	// Found gets each change whose Old was current at Index, and reports whether that is a directory.
	Found func(path string, c *Change) (dir bool)
}

// Read finds the replaced versions of path, of its ancestors, and of depth levels below it. It returns the paths
// at or below which other keys may have existed that have changed since.
func (l *Log) Read(path string, depth int, q Query) (unknown []string) {
	for above := path; above != ""; {
		above = parent(above)
		if c := At(l.Changes(above), q.Index); c != nil {
			q.Found(above, c)
		}
	}
	if n := l.nodes[path]; n != nil {
		return q.read(n, depth)
	}
	if l.KnownFrom(path) > q.Index {
		return []string{path}
	}
	return nil
}

func (q *Query) read(n *node, depth int) []string {
	if c := At(n.changes, q.Index); c != nil && !q.Found(n.path, c) {
		return nil
	}
	var exact, coarse []string
	for i := 0; depth > 0 && i < len(n.children); i++ {
		below := q.read(n.children[i], depth-1)
		if exact = append(exact, below...); len(below) > 1 {
			below = []string{n.children[i].path}
		}
		coarse = append(coarse, below...)
	}
	for _, paths := range [...][]string{exact, coarse} {
		size := 0
		for _, path := range paths {
			size += len(path) + 1
		}
		if size <= q.NameBytes && n.lost <= q.Index {
			return paths
		}
	}
	return []string{n.path}
}

// Stamps returns the times of all changes and marks, in no order and with duplicates.
//
// They suffice to read at a time. A change between the last stamp before that time and the time itself is not in
// the log, so its key is unknown at the index of that stamp. All other keys are the same at both moments.
func (l *Log) Stamps() (stamps []timeindex.Stamp) {
	l.nodes[""].walk(func(n *node) {
		for i := range n.changes {
			c := &n.changes[i]
			stamps = append(stamps, timeindex.Stamp{Index: c.Index, Time: c.Time, Continues: c.Continues})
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
