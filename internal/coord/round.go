package coord

import (
	"maps"
	"slices"
	"strconv"
)

// round is the oldest waiters of a Barrier that have not passed, and no more of them than are needed.
type round struct {
	names     map[string]bool
	count     int    // the highest Count among them
	last      uint64 // the index at which the youngest was created
	staysOpen bool   // one of them waits at a one-time barrier
}

func (r round) complete() bool { return len(r.names) >= r.count && r.count > 0 }

func (b Barrier) nextRound(l Listing) round {
	r, passed := round{names: make(map[string]bool)}, passedIndex(l)
	for _, n := range l.Leases() {
		if n.Created <= passed || len(b.Expected) > 0 && !slices.Contains(b.Expected, n.Value) {
			continue
		}
		name, count := n.Value, numberIn(n.Key, CountMarker)
		if name == "" {
			name = n.Name()
		}
		if count == 0 {
			count, r.staysOpen = b.Count, true
		}
		r.names[name], r.count, r.last = true, max(r.count, count), n.Created
		if r.complete() {
			break
		}
	}
	return r
}

func (b Barrier) incomplete(r round, seen map[string]bool) *IncompleteError {
	without := func(names []string, drop map[string]bool) []string {
		names = slices.DeleteFunc(names, func(name string) bool { return drop[name] })
		return slices.Compact(slices.Sorted(slices.Values(names)))
	}
	return &IncompleteError{
		Count:   max(r.count, b.Count),
		Present: slices.Sorted(maps.Keys(r.names)),
		Left:    without(slices.Collect(maps.Keys(seen)), r.names),
		Missing: without(slices.Clone(b.Expected), seen),
	}
}

// passedIndex returns the value of the key "passed". One that is not below the key's own index was
// copied from another cluster, and must let nobody through.
func passedIndex(l Listing) uint64 {
	if n := l.Find(PassedName); n != nil {
		if index, err := strconv.ParseUint(n.Value, 10, 64); err == nil && index < n.Modified {
			return index
		}
	}
	return 0
}

func hasPassed(l Listing, token uint64) bool {
	return token <= passedIndex(l) || l.Find(OpenName) != nil
}
