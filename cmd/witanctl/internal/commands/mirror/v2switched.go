package mirror

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

// This file has the part of the rules in switched.go that is particular to a source of v2.

// roundingSlack is how much later than its original a copy can seem to expire, because TTLs are rounded up.
const roundingSlack = 3 * time.Second

// prepareGuarded looks at the events that end a TTL: expiries, and changes of a directory that has had one.
func (m *v2ends) prepareGuarded(ctx context.Context, events []event) error {
	var expiries []*change
	var outlived []string
	for _, e := range events {
		for i := range e.changes {
			switch change := &e.changes[i]; {
			case change.expired:
				expiries = append(expiries, change)
			case change.node != nil && change.node.dir && change.prev.expires() && !slices.Contains(outlived, change.key):
				outlived = append(outlived, change.key)
			}
		}
	}
	for _, dir := range outlived {
		if err := m.restoreIfExpired(ctx, dir); err != nil {
			return err
		}
	}
	return inParallel(expiries, func(expiry *change) error {
		copies, err := m.copiesOf(ctx, expiry.key, expiry.tree)
		expiry.expired = m.mayLeave(expiry, copies)
		return err
	})
}

// mayLeave reports whether an expiry is left to the destination. If no client has touched the copies, it is copied after
// all in two cases. A refresh, which makes no event, may have shortened the source's TTL. And a directory would take
// along the keys that the source creates there next.
func (m *v2ends) mayLeave(expiry *change, copies tree) bool {
	soon := time.Now().Add(ttlTolerance)
	latest := soon // at which a copy expires that nobody has renewed
	if e := m.expiring[expiry.key]; e != nil && e.deadline.After(soon) {
		latest = e.deadline.Add(roundingSlack)
	}
	for _, got := range copies {
		deadline := cmp.Or(copies[expiry.key], got).deadline // in v3, each key has the TTL of its directory
		if !m.isUntouched(got) || deadline.After(latest) {
			return true
		}
	}
	file := copies[expiry.key]
	return !expiry.tree && file.expires() && file.deadline.Before(soon)
}

// restoreIfExpired copies a key or a directory again if its copy has expired while the source's was renewed, as when migrate
// was not running. The events that are still to come then write the same keys once more.
func (m *v2ends) restoreIfExpired(ctx context.Context, dir string) error {
	if copies, err := m.listDestination(ctx, dir); err != nil || len(copies) > 0 {
		return err
	}
	source := tree{}
	if _, err := m.source.walkBelow(ctx, dir, m.copiesHidden(), func(n *node) { source[n.key] = n }); err != nil || len(source) == 0 {
		return err
	}
	var changes []change
	keys := slices.Sorted(maps.Keys(source)) // parents first
	for _, key := range keys {
		changes = append(changes, change{key: key, node: source[key]})
	}
	return m.claiming(keys, func() error {
		for batch := range slices.Chunk(changes, batchChanges) {
			err := m.destination.apply(ctx, batch)
			if errors.Is(err, errDiverged) { // a file is in the way, which one of those events removes
				break
			}
			if err != nil {
				return err
			}
		}
		return m.saveState(ctx, m.state.Index)
	})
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

// copiesOf returns the node of the destination for a key, or with below also the nodes below it.
func (m *v2ends) copiesOf(ctx context.Context, key string, below bool) (tree, error) {
	if below {
		return m.listDestination(ctx, key)
	}
	got, err := m.destination.lookUp(ctx, key)
	if got == nil {
		return nil, err
	}
	return tree{key: got}, err
}

// isRenewed is for a renewal that the index does not show, because it was of a lease or before a restart.
func (m *v2ends) isRenewed(_ context.Context, got *node) (bool, error) {
	_, claimed := m.own.claims[got.key]
	return (m.toV3 || !claimed) && got.ttl() > ttlTolerance, nil
}

// refreshGuarded copies the TTL of want, unless a client has changed or removed the copy.
func (m *v2ends) refreshGuarded(ctx context.Context, e *expiring, want *node) error {
	copies, err := m.copiesOf(ctx, want.key, want.dir && m.toV3)
	if err != nil {
		return err
	}
	defer e.copied(want)
	_, claimed := m.own.claims[want.key]
	for _, got := range copies {
		isKnownCopy := claimed && m.isUntouched(got)
		// A refresh then shortens no client's TTL.
		isNotRenewed := got.expires() && (got.deadline.Sub(want.deadline) <= roundingSlack || got.deadline.Sub(e.deadline) <= roundingSlack)
		looksLikeCopy := isNotRenewed && (want.dir || got.value == want.value)
		if !isKnownCopy && !looksLikeCopy {
			return nil
		}
	}
	mayHaveExpired := time.Until(e.deadline) < roundingSlack
	switch {
	case len(copies) > 0, want.dir && m.toV3 && !mayHaveExpired: // an empty directory needs its timer too
		e.written = true
		_, err = m.destination.refresh(ctx, e.key, want)
	case !mayHaveExpired: // a client has removed it
	default:
		e.lost = true
	}
	return err
}

// settleRefreshes completes the calls of refreshGuarded, which have run in parallel.
func (m *v2ends) settleRefreshes(ctx context.Context, polled []*expiring) error {
	var written, lost []string
	for _, e := range polled {
		if e.written {
			written = append(written, e.key)
		}
		if e.lost {
			lost = append(lost, e.key)
		}
		e.written, e.lost = false, false
	}
	slices.Sort(lost) // a directory brings back those below it
	for _, key := range lost {
		if err := m.restoreIfExpired(ctx, key); err != nil {
			return err
		}
	}
	if len(written) == 0 {
		return nil
	}
	return m.claiming(written, func() error { return m.saveState(ctx, m.state.Index) })
}
