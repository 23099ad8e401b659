package mirror

import (
	"cmp"
	"context"
	"time"
)

// This file has the part of the rules in switched.go that is particular to a source of v2.

// roundingSlack is how much later than its original a copy can seem to expire, because TTLs are rounded up.
const roundingSlack = 3 * time.Second

// markExpiries only takes marks back, because v2's events say what has expired. A directory whose copy is about to expire
// anyway is removed after all: it would otherwise take along the keys that the source creates there next.
func (m *v2ends) markExpiries(ctx context.Context, events []event) error {
	var dirs []*change
	for _, e := range events {
		for i := range e.changes {
			if change := &e.changes[i]; change.expired && change.tree {
				dirs = append(dirs, change)
			}
		}
	}
	return inParallel(dirs, func(dir *change) error {
		nodes, err := m.listDestination(ctx, dir.key)
		dir.expired = !m.isAboutToExpire(nodes, dir.key)
		return err
	})
}

// isAboutToExpire reports whether the nodes of a directory are all copies, and will be gone in a moment.
func (m *v2ends) isAboutToExpire(nodes tree, dir string) bool {
	for _, got := range nodes {
		timer := cmp.Or(nodes[dir], got) // in v3, each key has the directory's TTL
		if !m.isUntouched(got) || !timer.expires() || timer.ttl() > ttlTolerance {
			return false
		}
	}
	return true
}

func (m *v2ends) lookUpDestination(ctx context.Context, key string) (*node, error) {
	return m.destination.lookUp(ctx, key)
}

func (m *v2ends) listDestination(ctx context.Context, dir string) (tree, error) {
	nodes := tree{}
	_, err := m.destination.walkBelow(ctx, dir, m.destination.takesHidden(), func(n *node) {
		if !m.isStateKey(n.key) {
			nodes[n.key] = n
		}
	})
	return nodes, err
}

// isRenewed is for a renewal that the index no longer shows, because it was before a restart.
func (m *v2ends) isRenewed(_ context.Context, got *node) (bool, error) {
	_, claimed := m.own.claims[got.key]
	return !claimed && got.ttl() > ttlTolerance, nil
}

// mayRefresh reports whether the destination's node is still the copy of want, and may be given its TTL.
func (m *v2ends) mayRefresh(ctx context.Context, e *expiring, want *node) (bool, error) {
	copies, err := m.copiesOf(ctx, want)
	if err != nil {
		return false, err
	}
	if len(copies) == 0 { // before its time, a client has removed it
		return time.Until(e.deadline) < roundingSlack || (want.dir && m.toV3), nil
	}
	for _, got := range copies {
		_, claimed := m.own.claims[want.key]
		isKnownCopy := claimed && m.isUntouched(got)
		// A refresh then shortens no client's TTL.
		looksLikeCopy := got.expires() && got.deadline.Sub(want.deadline) <= roundingSlack && (want.dir || got.value == want.value)
		if !isKnownCopy && !looksLikeCopy {
			return false, nil
		}
		if got.deadline.After(e.deadline) { // it shows that a directory has not expired while no copy ran
			e.deadline = got.deadline
		}
	}
	return true, nil
}

// copiesOf returns the nodes of the destination that a refresh of a node of the source writes.
func (m *v2ends) copiesOf(ctx context.Context, n *node) (tree, error) {
	if n.dir && m.toV3 {
		return m.listDestination(ctx, n.key)
	}
	got, err := m.destination.lookUp(ctx, n.key)
	if got == nil {
		return nil, err
	}
	return tree{n.key: got}, err
}
