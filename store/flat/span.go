package flat

import (
	"iter"
	"slices"
	"sort"
)

// span is the keys of mvcc in [from, to). It is empty unless from < to.
type span struct{ from, to string }

// allRecords is the span of all keys.
var allRecords = span{recordSpace, recordEnd}

// spanOf returns the records of a request's range (docs/internals/v3-contract.md §1).
func spanOf(key, end []byte) span {
	// No key is longer than MaxKeyBytes, so further bytes of a bound decide nothing.
	key, end = key[:min(len(key), MaxKeyBytes+1)], end[:min(len(end), MaxKeyBytes+1)]
	switch {
	case len(end) == 0:
		to := recordSpace + string(key) + "\x00"
		return span{to[:len(to)-1], to}
	case len(end) == 1 && end[0] == 0:
		return span{recordKey(key), recordEnd}
	}
	return span{recordKey(key), recordKey(end)}
}

// single reports whether s holds only the key s.from.
func (s span) single() bool {
	n := len(s.from)
	return len(s.to) == n+1 && s.to[n] == 0 && s.to[:n] == s.from
}

// spanSet is a set of keys, as ascending spans that neither overlap nor touch. They are kept in runs, none
// of them empty, so that a new span moves few others: a transaction may have a hundred thousand.
type spanSet [][]span

// maxRun is the length above which a run is halved.
const maxRun = 256

// with returns the union with s. It reuses the memory of the set.
func (set spanSet) with(s span) spanSet {
	switch {
	case s.from >= s.to:
		return set
	case len(set) == 0:
		return spanSet{{s}}
	}
	first := sort.Search(len(set)-1, func(i int) bool { return set[i][len(set[i])-1].to >= s.from })
	end := max(sort.Search(len(set), func(i int) bool { return set[i][0].from > s.to }), first+1)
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
func joined(run []span, s span) []span {
	first := sort.Search(len(run), func(i int) bool { return run[i].to >= s.from })
	last := sort.Search(len(run), func(i int) bool { return run[i].from > s.to })
	if first < last {
		s = span{min(s.from, run[first].from), max(s.to, run[last-1].to)}
	}
	return slices.Replace(run, first, last, s)
}

// after returns the first span that ends above key.
func (set spanSet) after(key string) (s span, found bool) {
	i := sort.Search(len(set), func(i int) bool { return set[i][len(set[i])-1].to > key })
	if i == len(set) {
		return span{}, false
	}
	run := set[i]
	return run[sort.Search(len(run), func(i int) bool { return run[i].to > key })], true
}

// split yields the parts of s in order, each with whether it is in the set.
func (set spanSet) split(s span) iter.Seq2[span, bool] {
	return func(yield func(span, bool) bool) {
		for s.from < s.to {
			next, found := set.after(s.from)
			part, inside := s, found && next.from <= s.from
			if inside {
				part.to = min(s.to, next.to)
			} else if found {
				part.to = min(s.to, next.from)
			}
			if !yield(part, inside) {
				return
			}
			s.from = part.to
		}
	}
}
