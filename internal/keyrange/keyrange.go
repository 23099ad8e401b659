// Package keyrange is the v3 API's rule for the fields key and range_end (docs/internals/v3-contract.md §1). Without
// a range_end a request means the key alone, with a range_end of one zero byte all keys from the key on, and else
// the keys from the key up to, and without, the range_end.
package keyrange

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Range is the keys from Start up to, and without, End. An empty End means no bound, so the zero Range has all
// keys. Ranges can be compared with == and used as keys of maps.
type Range struct{ Start, End string }

// Of returns the range of a request. It copies the bounds. An empty key is taken as it is: whether it is an
// error or stands for the lowest key differs between requests.
func Of(key, rangeEnd []byte) Range {
	switch {
	case len(rangeEnd) == 0:
		return only(string(key) + "\x00")
	case IsOpen(rangeEnd):
		return Range{Start: string(key)}
	}
	return Range{string(key), string(rangeEnd)}
}

// Under is Of for keys that are stored behind a prefix. space is the range of that prefix.
func Under(space Range, key, rangeEnd []byte) Range {
	// With a constant among the operands, the compiler does not copy the slices before it concatenates them.
	switch {
	case len(rangeEnd) == 0:
		return only(space.Start + string(key) + "\x00")
	case IsOpen(rangeEnd):
		return Range{only(space.Start + string(key) + "\x00").Start, space.End}
	}
	both, n := space.Start+string(key)+"\x00"+space.Start+string(rangeEnd), len(space.Start)+len(key)
	return Range{both[:n], both[n+1:]}
}

// only returns the range of a single key, given that key with a zero byte appended.
func only(next string) Range { return Range{next[:len(next)-1], next} }

// IsOpen reports whether a request's range_end means "all keys from the key on".
func IsOpen(rangeEnd []byte) bool { return len(rangeEnd) == 1 && rangeEnd[0] == 0 }

// Sorts reports whether a request wants its keys in another order than that of the store. Only
// a range that does not sort can be sent in parts.
func Sorts(r *pb.RangeRequest) bool {
	return r.SortTarget != pb.RangeRequest_KEY || r.SortOrder == pb.RangeRequest_DESCEND
}

// KeyOrLowest returns key, or the lowest key that can exist if key is empty.
func KeyOrLowest(key []byte) []byte {
	if len(key) == 0 {
		return []byte{0}
	}
	return key
}

// Prefix returns the range of the keys that begin with prefix.
func Prefix(prefix string) Range {
	i := lastBelowMax(prefix)
	if i < 0 {
		return Range{Start: prefix}
	}
	return Range{prefix, prefix[:i] + string([]byte{prefix[i] + 1})}
}

// PrefixRequest returns the fields of a request for the keys that begin with prefix, which may be empty. Unlike
// Prefix followed by Request, it does not copy prefix for the key.
func PrefixRequest(prefix []byte) (key, rangeEnd []byte) {
	i := lastBelowMax(prefix)
	if i < 0 {
		return KeyOrLowest(prefix), []byte{0}
	}
	rangeEnd = slices.Clone(prefix[:i+1])
	rangeEnd[i]++
	return prefix, rangeEnd
}

// lastBelowMax returns the position of the last byte that can be incremented, or -1.
func lastBelowMax[K string | []byte](prefix K) int {
	i := len(prefix) - 1
	for i >= 0 && prefix[i] == 0xff {
		i--
	}
	return i
}

// Request returns the fields of a request for r. It is the inverse of Of, except that an empty Start becomes
// the lowest key.
func (r Range) Request() (key, rangeEnd []byte) {
	key = KeyOrLowest([]byte(r.Start))
	switch {
	case r.End == "":
		return key, []byte{0}
	case r.Single():
		return key, nil
	}
	return key, []byte(r.End)
}

// Empty reports whether r has no key, because it ends at or before its start.
func (r Range) Empty() bool { return r.End != "" && r.End <= r.Start }

// Single reports whether Start is the only key of r.
func (r Range) Single() bool {
	n := len(r.Start)
	return len(r.End) == n+1 && r.End[n] == 0 && r.End[:n] == r.Start
}

// Contains reports whether key is in r.
func (r Range) Contains(key []byte) bool { return r.Start <= string(key) && Below(key, r.End) }

// Overlaps reports whether some key is in both ranges.
func (r Range) Overlaps(other Range) bool {
	start := max(r.Start, other.Start)
	return !Range{start, r.End}.Empty() && !Range{start, other.End}.Empty()
}

// Below reports whether key is below end, the End of a Range.
func Below(key []byte, end string) bool { return end == "" || string(key) < end }

// MaxEnd returns the higher of two Ends.
func MaxEnd(a, b string) string {
	if a == "" || b == "" {
		return ""
	}
	return max(a, b)
}
