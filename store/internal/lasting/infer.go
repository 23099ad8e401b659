package lasting

import (
	"cmp"
	"math"
	"slices"
)

// Infer fills in, after Load, what a journal without details lacks. equal compares the values of two versions.
// InferCauses must have run before.
//
// A batch then ends at its last change that is kept.
func (l *Log) Infer(equal func(a, b string) bool) {
	if l.details {
		return
	}
	var all []*Change
	l.nodes[""].walk(func(n *node) {
		for i := range n.changes {
			c := &n.changes[i]
			if next := At(n.changes, c.Index); next != nil && c.Old != "" {
				c.Equal = equal(c.Old, next.Old)
			}
			if all = append(all, c); !c.Equal {
				l.count(n, c.Time, len(c.Old))
			}
		}
	})
	slices.SortFunc(all, func(a, b *Change) int { return cmp.Compare(a.Index, b.Index) })
	for len(all) > 0 {
		first, n := all[0], 1
		for n < len(all) && all[n].follows(first) {
			n++
		}
		for _, c := range all[:n] {
			c.Lead, c.Trail = uint16(c.Index-first.Index), uint16(all[n-1].Index-c.Index)
		}
		all = all[n:]
	}
}

// follows reports whether c is of the batch of first, given that the changes between them are.
func (c *Change) follows(first *Change) bool {
	return c.Index == first.Index || c.Continues && c.Time == first.Time && c.User == first.User && c.Index-first.Index <= math.MaxUint16
}
