package mvcc

import (
	"slices"
	"strings"
)

// deletionLog remembers the keys that were last deleted from the range cache. A scan needs those that
// went after its view was taken, which are usually none. Tombstones inside of the spans would instead
// be in the way of every scan.
type deletionLog struct {
	entries   []deletion // ascending by index
	forgotten uint64     // the log has all deletions above this index
	bytes     int64
	limit     int64
}

type deletion struct {
	key   string
	index uint64
}

// deletionOverhead is the memory of a deletion beside its key, with spare capacity.
const deletionOverhead = 64

func (l *deletionLog) add(key string, index uint64) {
	l.entries = append(l.entries, deletion{key, index})
	l.bytes += int64(len(key) + deletionOverhead)
	for l.bytes > l.limit {
		oldest := l.entries[0]
		l.entries[0], l.entries = deletion{}, l.entries[1:]
		l.bytes -= int64(len(oldest.key) + deletionOverhead)
		l.forgotten = oldest.index
	}
}

// after returns the keys in [from, to) that were deleted after index at, in key order, without values.
func (l *deletionLog) after(at uint64, from, to string) (keys []Mutation) {
	for _, d := range slices.Backward(l.entries) {
		if d.index <= at {
			break
		}
		if from <= d.key && d.key < to {
			keys = append(keys, Mutation{Key: d.key})
		}
	}
	slices.SortFunc(keys, func(a, b Mutation) int { return strings.Compare(a.Key, b.Key) })
	return slices.Compact(keys)
}
