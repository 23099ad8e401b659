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
		if c.precedes(first) {
			before = append(before, c)
		} else {
			after = append(after, c)
		}
	}
	return append(before.splitAtSetBacks(), after.splitAtSetBacks()...)
}

// wasSetBack reports whether c begins without changes that an earlier chain of its member has.
//
// Two chains that cover the same progress prove it. If c lies wholly below the earlier chain, a wrong clock looks the same.
// A lower Number then speaks for the clock's fault, and outOfOrder warns. Numbers prove nothing more, because they
// begin again in an emptied target, and a copy may hold the chains from before and after.
func (f founding) wasSetBack(c *chainFiles) bool {
	return len(c.bases) > 0 && slices.ContainsFunc(f, func(p *chainFiles) bool {
		if p.Member != c.Member || len(p.bases) == 0 || !p.precedes(c) || c.bases[0].Progress >= p.progress {
			return false
		}
		return c.progress > p.bases[0].Progress || c.Number >= p.Number
	})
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

// precedes reports whether c is the earlier chain. A member writes one chain at a time, even if their times overlap.
func (c *chainFiles) precedes(other *chainFiles) bool {
	if c.Member == other.Member {
		return c.extent.From.Before(other.extent.From)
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
