package coord

import (
	"context"
	"slices"
)

// maxDepartures is how many names of waiters that have left a roster remembers at least.
const maxDepartures = 2000

// roster is what is known of the keys of a barrier. The waiters of a member share one, which follows the changes, so
// that an arrival or a departure costs one event and not a listing for each of them. A client has its own, and lists.
type roster struct {
	waiters lineCache // with their names as values
	gate    gate

	// departed has, for a waiter that has left without passing, the last index at which it is known to have waited.
	// When it is full, it replaces departedEarlier.
	departed, departedEarlier map[string]uint64

	roundNames map[string]bool // reused by Barrier.nextRound

	moved chan struct{} // closed and replaced when the gate lets others through
}

// update brings the roster up to the index since, or further. With relist it does not trust the changes.
func (r *roster) update(ctx context.Context, t Terms, since uint64, relist bool) error {
	before := r.gate
	defer func() {
		if r.moved == nil || r.gate.differs(before) {
			r.signal()
		}
	}()
	follows := t.inMember() && !relist && len(r.waiters.Nodes) > longLine
	if follows && r.follow(ctx, t) && r.waiters.Index >= since {
		return nil
	}
	l, err := t.List(ctx, t.Dir, Read{Stale: true})
	if err == nil {
		r.replace(l)
	}
	return err
}

func (r *roster) signal() {
	if r.moved != nil {
		close(r.moved)
	}
	r.moved = make(chan struct{})
}

// follow applies the changes since the last update, and reports whether it has got them all.
func (r *roster) follow(ctx context.Context, t Terms) bool {
	changes, index, err := t.Keys.Changes(ctx, t.Dir, r.waiters.Index, maxChanges, 0)
	lacksValue := func(change Change) bool { return change.LongValue }
	if err != nil || !canFollow(changes) || slices.ContainsFunc(changes, lacksValue) {
		return false
	}
	for _, change := range changes {
		if isIn(t.Dir, change.Key) {
			r.apply(change)
		}
	}
	r.waiters.Index = index
	return true
}

func (r *roster) apply(change Change) {
	switch name := change.Name(); {
	case name == OpenName:
		r.gate.isOpen = !change.Removed
	case name == PassedName && change.Removed:
		r.gate.passed = Node{}
	case name == PassedName:
		r.gate.passed = change.Node
	default:
		if change.Removed {
			if i := r.waiters.find(change.Node); i >= 0 {
				r.noteDeparture(r.waiters.Nodes[i], change.Modified-1)
			}
		}
		r.waiters.apply(change)
	}
}

func (r *roster) replace(l Listing) {
	r.gate = gate{isOpen: l.Find(OpenName) != nil}
	if n := l.Find(PassedName); n != nil {
		r.gate.passed = *n
	}
	isGate := func(n Node) bool { return n.Name() == PassedName || n.Name() == OpenName }
	l.Nodes = slices.DeleteFunc(l.Leases(), isGate)
	for _, n := range r.waiters.Nodes {
		if _, stays := slices.BinarySearchFunc(l.Nodes, n.Created, createdAt); !stays {
			r.noteDeparture(n, r.waiters.Index)
		}
	}
	r.waiters.Listing = l
}

func (r *roster) noteDeparture(waiter Node, lastSeen uint64) {
	if r.gate.lets(waiter.Created) {
		return
	}
	if r.departed == nil || len(r.departed) >= maxDepartures {
		r.departedEarlier, r.departed = r.departed, map[string]uint64{}
	}
	r.departed[waiterName(waiter)] = lastSeen
}

// departedSince returns the names of those who have waited at an index or later, and have left. A name may be repeated.
func (r *roster) departedSince(index uint64) (names []string) {
	for _, departed := range []map[string]uint64{r.departed, r.departedEarlier} {
		for name, lastSeen := range departed {
			if lastSeen >= index {
				names = append(names, name)
			}
		}
	}
	return names
}
