package flat

import (
	"slices"
	"sort"
	"sync"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// countIndex divides the records into spans, and knows how many keys some of them have. Counts add the spans
// that they have scanned, and the writer keeps those current. So a further count reads only the edges of its range.
//
// Invariant: the index is ahead of every revision that can be read from db, or at it.
type countIndex struct {
	// scanning is held for each further step of a long scan, so that concurrent counts share it. It is taken before mu.
	scanning sync.Mutex

	mu     sync.Mutex
	limits *limits
	db     *mvcc.DB
	keys   int64         // of the whole store
	spans  []countedSpan // ascending, from recordSpace on
	bytes  int64         // of spans

	// recent has, in order, all creations and deletions above the revision forgotten. It takes a count back
	// to an older revision, and the result of a scan forward to the present.
	recent      []countChange
	recentBytes int64
	forgotten   uint64
}

// countedSpan is the records from start up to the start of the next span.
type countedSpan struct {
	start   string
	keys    int64  // or uncounted
	changed uint64 // no key was created or deleted above this revision
}

type countChange struct {
	stored   string
	revision uint64
	keys     int64 // +1 or -1
}

const (
	uncounted = -1

	countOverhead = 32      // bytes of a span or a change beside its key
	maxSpanBytes  = 1 << 20 // of all spans. They may grow to twice that before they are joined
	recentFactor  = 16      // by which the recent changes may be larger than the spans, up to limits.recent
)

func countBytes(key string) int64 { return int64(len(key) + countOverhead) }

// reset empties the index, for a database with the given head.
func (x *countIndex) reset(db *mvcc.DB, h *head, l *limits) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.limits, x.db, x.keys = l, db, h.keys
	x.recent, x.recentBytes, x.forgotten = nil, 0, h.Frontier
	x.setSpans(nil)
}

func (x *countIndex) setSpans(spans []countedSpan) {
	if len(spans) == 0 {
		spans = []countedSpan{{start: recordSpace, keys: uncounted}}
	}
	x.spans, x.bytes = spans, spanBytes(spans)
}

func spanBytes(spans []countedSpan) (n int64) {
	for i := range spans {
		n += countBytes(spans[i].start)
	}
	return n
}

// findSpan returns the position of the last span that starts at or before a key.
func findSpan(spans []countedSpan, stored string) int {
	return sort.Search(len(spans), func(i int) bool { return spans[i].start > stored }) - 1
}

func (x *countIndex) end(i int) string {
	if i+1 == len(x.spans) {
		return recordEnd
	}
	return x.spans[i+1].start
}

// allowance returns the bytes that the spans should take at most.
func (x *countIndex) allowance() int64 { return min(x.keys*x.limits.span, maxSpanBytes) }

// keysPerByte returns how many keys a span must have for each byte that it takes, if all are to fit the allowance.
func (x *countIndex) keysPerByte() float64 {
	return float64(max(x.keys, 1)) / float64(max(x.allowance(), 1))
}

// apply takes the versions of the revision of h, before they are published.
func (x *countIndex) apply(h *head, staged []mvcc.Mutation, purges [][]string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.keys = h.keys
	for i := range staged {
		switch m := &staged[i]; {
		case !isRecord(m.Key):
		case m.Tombstone:
			x.change(countChange{m.Key, h.Frontier, -1})
		case createsKey(m.Value):
			x.change(countChange{m.Key, h.Frontier, +1})
		}
	}
	for _, keys := range purges {
		if isRecord(keys[0]) {
			x.purge(keys, h.Frontier)
		}
	}
	x.shrink()
}

func (x *countIndex) change(c countChange) {
	x.spans[findSpan(x.spans, c.stored)].add(c.keys, c.revision)
	x.recent, x.recentBytes = append(x.recent, c), x.recentBytes+countBytes(c.stored)
	for limit := min(recentFactor*x.keys*x.limits.span, x.limits.recent); x.recentBytes > limit; x.recent = x.recent[1:] {
		oldest := &x.recent[0]
		x.recentBytes, x.forgotten = x.recentBytes-countBytes(oldest.stored), max(x.forgotten, oldest.revision)
		*oldest = countChange{}
	}
}

// purge takes a sorted list of deleted keys, a span at a time. They are too many for the recent changes.
func (x *countIndex) purge(keys []string, revision uint64) {
	for len(keys) > 0 {
		i := findSpan(x.spans, keys[0])
		n, _ := slices.BinarySearch(keys, x.end(i))
		x.spans[i].add(-int64(n), revision)
		keys = keys[n:]
	}
	x.recent, x.recentBytes, x.forgotten = nil, 0, revision
}

func (s *countedSpan) add(keys int64, revision uint64) {
	if s.keys != uncounted {
		s.keys, s.changed = s.keys+keys, revision
	}
}

// after returns the recent changes above a revision.
func (x *countIndex) after(at uint64) []countChange {
	return x.recent[sort.Search(len(x.recent), func(i int) bool { return x.recent[i].revision > at }):]
}

// lookUp returns the keys of s at a revision up to the first gap, which the caller must scan. If there is none, gap is
// empty and at the end of s. See countIndex.keysPerByte for the last result.
func (x *countIndex) lookUp(db *mvcc.DB, s keyrange.Range, at uint64) (keys int64, gap keyrange.Range, keysPerByte float64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if gap, keysPerByte = s, x.keysPerByte(); db != x.db {
		return 0, gap, keysPerByte
	}
	i, end := findSpan(x.spans, s.Start), len(x.spans) // the spans before end do not reach beyond s
	if s.End != recordEnd {
		end = findSpan(x.spans, s.End)
	}
	usable := func(i int) bool {
		return x.spans[i].keys != uncounted && (at >= x.forgotten || at >= x.spans[i].changed)
	}
	if x.spans[i].start == s.Start {
		for ; i < end && usable(i); i++ {
			keys, gap.Start = keys+x.spans[i].keys, x.end(i)
		}
	}
	if gap.Start != s.Start && at >= x.forgotten {
		for _, c := range x.after(at) {
			if c.stored >= s.Start && c.stored < gap.Start {
				keys -= c.keys
			}
		}
	}
	for i++; i < end; i++ {
		if usable(i) {
			gap.End = x.spans[i].start
			break
		}
	}
	return keys, gap, keysPerByte
}

// insert offers the spans that a scan has counted at a revision, up to end, and reports whether they were taken.
// What remains of a span that they overlap is uncounted. So a lone span is taken only if it fits exactly.
func (x *countIndex) insert(db *mvcc.DB, spans []countedSpan, end string, at uint64) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if db != x.db || at < x.forgotten {
		return false
	}
	start := spans[0].start
	first := findSpan(x.spans, start)
	last := sort.Search(len(x.spans), func(i int) bool { return x.end(i) >= end })
	cutsFirst, cutsLast := x.spans[first].start != start, x.end(last) != end
	if len(spans) == 1 && (cutsFirst || cutsLast) {
		return false
	}
	for _, c := range x.after(at) {
		if c.stored >= start && c.stored < end {
			spans[findSpan(spans, c.stored)].add(c.keys, c.revision)
		}
	}
	if cutsFirst {
		spans = slices.Insert(spans, 0, countedSpan{start: x.spans[first].start, keys: uncounted})
	}
	if cutsLast {
		spans = append(spans, countedSpan{start: end, keys: uncounted})
	}
	x.bytes += spanBytes(spans) - spanBytes(x.spans[first:last+1])
	x.spans = slices.Replace(x.spans, first, last+1, spans...)
	x.shrink()
	return true
}

// shrink joins the spans that have too few keys, once all take twice their allowance. If that frees little, because
// the bounds of requests were very long, it drops them all.
func (x *countIndex) shrink() {
	allowance := x.allowance() + countBytes(recordSpace)
	if x.bytes <= 2*allowance {
		return
	}
	joined, keysPerByte := []countedSpan{x.spans[0]}, x.keysPerByte()
	for _, next := range x.spans[1:] {
		switch last := &joined[len(joined)-1]; {
		case last.keys == uncounted && next.keys == uncounted:
		case last.keys == uncounted || last.paysFor(next.start, keysPerByte):
			joined = append(joined, next)
		case next.keys != uncounted:
			last.add(next.keys, max(last.changed, next.changed))
		case len(joined) > 1 && joined[len(joined)-2].keys == uncounted:
			joined = joined[:len(joined)-1]
		default:
			last.keys = uncounted
		}
	}
	if x.setSpans(joined); x.bytes > allowance*3/2 {
		x.setSpans(nil)
	}
}

// paysFor reports whether s has enough keys that another span may begin at next.
func (s *countedSpan) paysFor(next string, keysPerByte float64) bool {
	return float64(s.keys) >= float64(countBytes(next))*keysPerByte
}
