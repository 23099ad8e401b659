package flat

import (
	"iter"
	"slices"
	"sort"

	"github.com/witan-kv/witan/internal/keyrange"
)

// rangeSet is a set of keys, as ascending ranges that neither overlap nor touch. All have an End. They are kept
// in runs, none of them empty, so that a new range moves few others: a transaction may have a hundred thousand.
type rangeSet [][]keyrange.Range

// maxRun is the length above which a run is halved.
const maxRun = 256

// with returns the union with s. It reuses the memory of the set.
func (set rangeSet) with(s keyrange.Range) rangeSet {
	switch {
	case s.Empty():
		return set
	case len(set) == 0:
		return rangeSet{{s}}
	}
	first := sort.Search(len(set)-1, func(i int) bool { return set[i][len(set[i])-1].End >= s.Start })
	end := max(sort.Search(len(set), func(i int) bool { return set[i][0].Start > s.End }), first+1)
	run := set[first]
	if end > first+1 { // s covers the runs between these two
		run = append(run, set[end-1]...)
	}
	if run = joined(run, s); len(run) > maxRun {
		half := len(run) / 2
		return slices.Replace(set, first, end, run[:half:half], run[half:])
	}
	return slices.Replace(set, first, end, run)
}

// joined returns the union of a run and s.
func joined(run []keyrange.Range, s keyrange.Range) []keyrange.Range {
	first := sort.Search(len(run), func(i int) bool { return run[i].End >= s.Start })
	last := sort.Search(len(run), func(i int) bool { return run[i].Start > s.End })
	if first < last {
		s = keyrange.Range{Start: min(s.Start, run[first].Start), End: max(s.End, run[last-1].End)}
	}
	return slices.Replace(run, first, last, s)
}

// after returns the first range that ends above key.
func (set rangeSet) after(key string) (s keyrange.Range, found bool) {
	i := sort.Search(len(set), func(i int) bool { return set[i][len(set[i])-1].End > key })
	if i == len(set) {
		return keyrange.Range{}, false
	}
	run := set[i]
	return run[sort.Search(len(run), func(i int) bool { return run[i].End > key })], true
}

// split yields the parts of s in order, each with whether it is in the set.
func (set rangeSet) split(s keyrange.Range) iter.Seq2[keyrange.Range, bool] {
	return func(yield func(keyrange.Range, bool) bool) {
		for !s.Empty() {
			next, found := set.after(s.Start)
			part, inside := s, found && next.Start <= s.Start
			if inside {
				part.End = min(s.End, next.End)
			} else if found {
				part.End = min(s.End, next.Start)
			}
			if !yield(part, inside) {
				return
			}
			s.Start = part.End
		}
	}
}
