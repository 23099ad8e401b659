package usage

import (
	"cmp"
	"slices"
	"strings"
)

const (
	// MaxLimit is the most children that a Report can be asked for.
	MaxLimit = 1000
	// MaxDepth is the highest Scan.Depth.
	MaxDepth = 100

	maxEntries   = 10 * MaxLimit
	maxNameBytes = 1024 // a longer name counts under its beginning
)

// table sums Counts by name. When it is full, it keeps the MaxLimit largest entries by each measure. A name
// that was dropped and comes again starts at zero, so counts can be too low, but never too high.
type table struct {
	entries []entry
	index   map[string]int // positions in entries
	shrunk  bool
}

type entry struct {
	name string
	Counts
}

func (t *table) add(name string, c Counts) {
	name = name[:min(len(name), maxNameBytes)]
	if i, ok := t.index[name]; ok {
		t.entries[i].add(c)
		return
	}
	if t.index == nil {
		t.index = map[string]int{}
	} else if len(t.entries) == maxEntries {
		t.shrink()
	}
	name = strings.Clone(name)
	t.index[name] = len(t.entries)
	t.entries = append(t.entries, entry{name, c})
}

// shrink sorts plain numbers, which is several times faster than calling largest.
func (t *table) shrink() {
	keep, values := make([]bool, len(t.entries)), make([]int64, len(t.entries))
	for _, by := range Measures {
		for i, e := range t.entries {
			values[i] = by(e.Counts)
		}
		slices.Sort(values)
		top := values[len(values)-MaxLimit:]
		ties, _ := slices.BinarySearch(top, top[0]+1)
		for i, e := range t.entries {
			if value := by(e.Counts); value > top[0] {
				keep[i] = true
			} else if value == top[0] && ties > 0 {
				keep[i], ties = true, ties-1
			}
		}
	}
	clear(t.index)
	kept := t.entries[:0]
	for i, e := range t.entries {
		if keep[i] {
			t.index[e.name] = len(kept)
			kept = append(kept, e)
		}
	}
	t.entries, t.shrunk = kept, true
}

// joinDirectories moves the changes of "/a" to "/a/", unless "/a" is a key now. v2's history does not say which events
// are those of a directory. Nothing may be added afterwards.
func (t *table) joinDirectories() {
	for i, e := range t.entries {
		if dir, ok := t.index[e.name+"/"]; ok && e.Keys == 0 {
			t.entries[dir].add(e.Counts)
			t.entries[i].Counts = Counts{}
		}
	}
	t.entries, t.index = slices.DeleteFunc(t.entries, func(e entry) bool { return e.Counts == Counts{} }), nil
}

// largest returns at most n entries in descending order.
func (t *table) largest(by Measure, n int) []entry {
	sorted := slices.SortedFunc(slices.Values(t.entries), func(a, b entry) int {
		return cmp.Or(cmp.Compare(by(b.Counts), by(a.Counts)), strings.Compare(a.name, b.name))
	})
	return sorted[:min(n, len(sorted))]
}
