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

// spanSet is a set of keys, as ascending spans that neither overlap nor touch.
type spanSet []span

// with returns the union with s. It reuses the memory of the set.
func (set spanSet) with(s span) spanSet {
	if s.from >= s.to {
		return set
	}
	first := sort.Search(len(set), func(i int) bool { return set[i].to >= s.from })
	last := sort.Search(len(set), func(i int) bool { return set[i].from > s.to })
	if first < last {
		s = span{min(s.from, set[first].from), max(s.to, set[last-1].to)}
	}
	return slices.Replace(set, first, last, s)
}

// split yields the parts of s in order, each with whether it is in the set.
func (set spanSet) split(s span) iter.Seq2[span, bool] {
	return func(yield func(span, bool) bool) {
		i := sort.Search(len(set), func(i int) bool { return set[i].to > s.from })
		for s.from < s.to {
			part, inside := s, i < len(set) && set[i].from <= s.from
			if inside {
				part.to = min(s.to, set[i].to)
				i++
			} else if i < len(set) {
				part.to = min(s.to, set[i].from)
			}
			if !yield(part, inside) {
				return
			}
			s.from = part.to
		}
	}
}
