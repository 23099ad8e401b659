package v3auth

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/keyrange"
)

// Range is a set of keys as a request names it: from Key up to, and without, RangeEnd. A RangeEnd of one
// zero byte follows all keys.
type Range struct {
	Key      []byte `json:"key"`
	RangeEnd []byte `json:"range_end"`
}

// AllKeys returns the ranges that have every key.
func AllKeys() []Range { return []Range{{[]byte{0}, []byte{0}}} }

// Ranges returns what the user's permissions name: in order, and with a key between any two ranges. The
// role root allows more than that.
func (g Grant) Ranges() (read, write []Range) {
	return append([]Range{}, g.read...), append([]Range{}, g.write...)
}

// rangeSet is a set of keys. Its ranges are in order, each has a RangeEnd, and there is a key between any two.
type rangeSet []Range

// union joins the ranges that overlap or touch. None may be empty. It reorders list.
func union(list []keyrange.Range) (set rangeSet) {
	slices.SortFunc(list, func(a, b keyrange.Range) int { return strings.Compare(a.Start, b.Start) })
	for len(list) > 0 {
		r := list[0]
		for ; len(list) > 0 && (r.End == "" || list[0].Start <= r.End); list = list[1:] {
			r.End = keyrange.MaxEnd(r.End, list[0].End)
		}
		set = append(set, Range{[]byte(r.Start), []byte(cmp.Or(r.End, "\x00"))})
	}
	return set
}

// endAfter returns the end of the range that has key, or nil if that is open, and whether there is such a range.
func (s rangeSet) endAfter(key []byte) (end []byte, ok bool) {
	i, found := slices.BinarySearchFunc(s, key, func(r Range, key []byte) int { return bytes.Compare(r.Key, key) })
	if !found {
		i--
	}
	switch {
	case i >= 0 && keyrange.IsOpen(s[i].RangeEnd):
		return nil, true
	case i < 0 || bytes.Compare(key, s[i].RangeEnd) >= 0:
		return nil, false
	}
	return s[i].RangeEnd, true
}

// cover reports whether one of the ranges has all keys of a range as in a request. It does not allocate.
func (s rangeSet) cover(key, rangeEnd []byte) bool {
	end, ok := s.endAfter(key)
	return ok && (end == nil || !keyrange.IsOpen(rangeEnd) && bytes.Compare(end, rangeEnd) >= 0)
}
