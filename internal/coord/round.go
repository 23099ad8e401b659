package coord

import (
	"cmp"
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

// waiterName returns the name under which a waiter counts.
func waiterName(n Node) string { return cmp.Or(n.Value, n.Name()) }

// counts returns a function that reports whether a waiter with a name counts for b.
func (b Barrier) counts() func(name string) bool {
	expected := make(map[string]bool, len(b.Expected))
	for _, name := range b.Expected {
		expected[name] = true
	}
	return func(name string) bool { return len(expected) == 0 || expected[name] }
}

// nextRound returns a round whose names are valid until the next call with the same roster.
func (b Barrier) nextRound(known *roster) round {
	waiters := known.waiters.Nodes
	first, _ := slices.BinarySearchFunc(waiters, known.gate.passedIndex()+1, createdAt)
	if known.roundNames == nil {
		known.roundNames = map[string]bool{}
	}
	clear(known.roundNames)
	r, counts := round{names: known.roundNames}, b.counts()
	for _, n := range waiters[first:] {
		if !counts(n.Value) {
			continue
		}
		count := numberIn(n.Key, CountMarker)
		if count == 0 {
			count, r.staysOpen = b.Count, true
		}
		r.names[waiterName(n)], r.count, r.last = true, max(r.count, count), n.Created
		if r.complete() {
			break
		}
	}
	return r
}

// incomplete describes a round. departed has the names of those who have left during the wait.
func (b Barrier) incomplete(r round, departed []string) *IncompleteError {
	counts := b.counts()
	left := slices.DeleteFunc(departed, func(name string) bool { return r.names[name] || !counts(name) })
	slices.Sort(left)
	missing := slices.DeleteFunc(slices.Clone(b.Expected), func(name string) bool {
		_, hasLeft := slices.BinarySearch(left, name)
		return hasLeft || r.names[name]
	})
	slices.Sort(missing)
	present := slices.AppendSeq(make([]string, 0, len(r.names)), maps.Keys(r.names)) // a whole crowd may hold one at once
	slices.Sort(present)
	return &IncompleteError{
		Count:   max(r.count, b.Count),
		Present: present,
		Left:    slices.Compact(left),
		Missing: slices.Compact(missing),
	}
}

// gate is the keys of a barrier that say who has passed.
type gate struct {
	passed Node // zero if there is no such key
	isOpen bool
}

// passedIndex returns the value of the key "passed". One that is not below the key's own index was
// copied from another cluster, and must let nobody through.
func (g gate) passedIndex() uint64 {
	if index, err := strconv.ParseUint(g.passed.Value, 10, 64); err == nil && index < g.passed.Modified {
		return index
	}
	return 0
}

// lets reports whether the waiter that was created at an index has passed.
func (g gate) lets(token uint64) bool { return token <= g.passedIndex() || g.isOpen }

// differs reports whether two gates let different waiters through. A departure rewrites "passed" with the same value.
func (g gate) differs(other gate) bool {
	return g.passedIndex() != other.passedIndex() || g.isOpen != other.isOpen
}
