package archive

import (
	"cmp"
	"fmt"
	"slices"
)

// founding has the chains of one history of one cluster, in the order of readCatalog.
type founding []*chainFiles

// splitFoundings groups chains by their history, the oldest first.
func splitFoundings(chains []*chainFiles) (all []founding) {
	byID := map[string]founding{}
	for _, c := range chains {
		id := founding{c}.id()
		byID[id] = append(byID[id], c)
	}
	for _, f := range byID {
		histories := f.splitAtSetBacks()
		for i := 0; i < len(histories) && len(histories) > 1; i++ {
			for _, c := range histories[i] {
				c.history = i + 1
			}
		}
		all = append(all, histories...)
	}
	slices.SortFunc(all, func(a, b founding) int {
		return cmp.Or(a.extent().From.Compare(b.extent().From), cmp.Compare(a.id(), b.id()))
	})
	return all
}

// splitAtSetBacks returns the histories of a founding. A cluster that is set back, as to a snapshot of its disks,
// keeps its founding and uses the same indexes again. That restarts all members, so no chain spans two histories.
func (f founding) splitAtSetBacks() []founding {
	var first *chainFiles // the earliest chain after a set-back
	for _, c := range f {
		if f.wasSetBack(c) && (first == nil || c.extent.From.Before(first.extent.From)) {
			first = c
		}
	}
	if first == nil {
		return []founding{f}
	}
	var before, after founding
	for _, c := range f {
		if c.endsBefore(first) {
			before = append(before, c)
		} else {
			after = append(after, c)
		}
	}
	return append(before.splitAtSetBacks(), after.splitAtSetBacks()...)
}

// wasSetBack reports whether c begins without changes that the previous chain of its member has.
func (f founding) wasSetBack(c *chainFiles) bool {
	previous := slices.IndexFunc(f, func(p *chainFiles) bool { return p.Member == c.Member && p.Number < c.Number && len(p.bases) > 0 })
	return previous >= 0 && len(c.bases) > 0 && c.bases[0].Progress < f[previous].progress
}

// outOfOrder returns two chains of which the later has less progress, or nil. Between different members, the names of
// the files cannot tell a set-back from a wrong clock, so such chains stay in one history.
func (f founding) outOfOrder() (earlier, later *chainFiles) {
	for _, later := range f {
		for _, earlier := range f {
			if len(later.bases) > 0 && later.bases[0].Progress < earlier.progress && later.extent.From.Sub(earlier.extent.To) > clockTolerance {
				return earlier, later
			}
		}
	}
	return nil, nil
}

// endsBefore trusts clocks only between different members.
func (c *chainFiles) endsBefore(other *chainFiles) bool {
	if c.Member == other.Member {
		return c.Number < other.Number
	}
	return c.extent.To.Before(other.extent.From)
}

// id names the founding as its folders do, and adds the number of the history if it was set back.
func (f founding) id() string {
	id := fmt.Sprintf("%x_%s", f[0].ClusterID, f[0].Founding)
	if f[0].history > 0 {
		id += fmt.Sprintf(".%02d", f[0].history)
	}
	return id
}

func (f founding) members() (names []string) {
	for _, c := range f {
		names = append(names, c.Member)
	}
	return slices.Compact(names)
}

func (f founding) extent() Span {
	var all []Span
	for _, c := range f {
		all = append(all, c.extent)
	}
	all = mergeSpans(all)
	return Span{all[0].From, all[len(all)-1].To}
}
