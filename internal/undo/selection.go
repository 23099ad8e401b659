package undo

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// SelectionForms describes the syntax of a Selection, for error messages.
const SelectionForms = "a number such as 812, an ascending range such as 812..815, or a list such as 812,815..817"

// Span is the indexes from First to Last, inclusive.
type Span struct{ First, Last uint64 }

// Selection names changes by their indexes. The index of a batch is that of its last event.
// The spans ascend and do not overlap.
type Selection []Span

// ParseSelection reads one of SelectionForms.
func ParseSelection(text string) (_ Selection, ok bool) {
	var spans []Span
	for item := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(item, "..")
		if !isRange {
			to = from
		}
		first, err := strconv.ParseUint(from, 10, 63)
		if err != nil || first == 0 {
			return nil, false
		}
		last, err := strconv.ParseUint(to, 10, 63)
		if err != nil || last < first {
			return nil, false
		}
		spans = append(spans, Span{first, last})
	}
	slices.SortFunc(spans, func(a, b Span) int { return cmp.Compare(a.First, b.First) })
	merged := Selection{spans[0]}
	for _, span := range spans[1:] {
		if previous := &merged[len(merged)-1]; span.First <= previous.Last {
			previous.Last = max(previous.Last, span.Last)
		} else {
			merged = append(merged, span)
		}
	}
	return merged, true
}

// Select returns the Selection of exactly the changes whose events had these indexes. Changes share a range only if
// they are adjacent, because a gap may hold the write of another client.
func Select(changes []Span) Selection {
	var s Selection
	for _, c := range slices.SortedFunc(slices.Values(changes), func(a, b Span) int { return cmp.Compare(a.Last, b.Last) }) {
		if len(s) > 0 && s[len(s)-1].Last+1 == c.First {
			s[len(s)-1].Last = c.Last
		} else {
			s = append(s, Span{c.Last, c.Last})
		}
	}
	return s
}

// SelectEach is Select without ranges, for changes that have keys in a Layout.Collection.
func SelectEach(changes []Span) Selection {
	var s Selection
	for _, c := range changes {
		s = append(s, Span{c.Last, c.Last})
	}
	slices.SortFunc(s, func(a, b Span) int { return cmp.Compare(a.Last, b.Last) })
	return s
}

// Contains reports whether the change with this index is selected.
func (s Selection) Contains(index uint64) bool {
	i, _ := slices.BinarySearchFunc(s, index, func(span Span, index uint64) int { return cmp.Compare(span.Last, index) })
	return i < len(s) && s[i].First <= index
}

// Bounds returns the lowest and the highest index of s, which must not be empty.
func (s Selection) Bounds() Span { return Span{s[0].First, s[len(s)-1].Last} }

// String is the inverse of ParseSelection.
func (s Selection) String() string {
	items := make([]string, len(s))
	for i, span := range s {
		items[i] = fmt.Sprint(span.First)
		if span.Last > span.First {
			items[i] += fmt.Sprint("..", span.Last)
		}
	}
	return strings.Join(items, ",")
}
