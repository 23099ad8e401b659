package mirror

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	// ttlWorkers is how many TTLs or leases are copied at once.
	ttlWorkers = 16
	// ttlPolls is the most nodes polled in one tick, so that events get their turn.
	ttlPolls = 1024
)

// expiring is a node with a TTL. Its owner may refresh it, which no watch shows,
// so the source is polled whenever half of the time left has passed.
type expiring struct {
	key        string
	due        time.Time // of the next poll
	deadline   time.Time // when the destination's copy expires; zero if unknown
	expiration time.Time // the source's, as last copied; zero if unknown
	gone       bool      // the source no longer has it with a TTL; an event says why

	// What refreshGuarded has done and found.
	written bool
	lost    bool // the copy has expired
}

func (e *expiring) copied(n *node) {
	e.due, e.deadline, e.expiration = time.Now().Add(time.Until(n.deadline)/2), n.deadline, n.expiration
}

// trackChange notes the TTL that a change has written.
func (m *v2ends) trackChange(c change) {
	if delete(m.expiring, c.key); c.node.expires() {
		m.expiring[c.key] = &expiring{key: c.key}
		m.expiring[c.key].copied(c.node)
	}
}

// trackTTLs starts to track all TTLs of the source, and copies them once more.
// equal says that the destination is known to have had all of those nodes.
func (m *v2ends) trackTTLs(ctx context.Context, source tree, equal bool) error {
	m.expiring = map[string]*expiring{}
	for key, n := range source {
		if !n.expires() {
			continue
		}
		m.expiring[key] = &expiring{key: key}
		if equal {
			m.expiring[key].deadline = n.deadline
		}
	}
	return m.pollTTLs(ctx, len(m.expiring))
}

// pollTTLs polls at most limit of the nodes that are due.
func (m *v2ends) pollTTLs(ctx context.Context, limit int) error {
	var due []*expiring
	now := time.Now()
	for key, e := range m.expiring {
		if e.gone {
			delete(m.expiring, key)
		} else if e.due.Before(now) && len(due) < limit {
			due = append(due, e)
		}
	}
	if err := inParallel(due, func(e *expiring) error { return m.pollTTL(ctx, e) }); err != nil {
		return err
	}
	return m.settleRefreshes(ctx, due)
}

// pollTTL refreshes the destination's node if that of the source was refreshed.
func (m *v2ends) pollTTL(ctx context.Context, e *expiring) error {
	n, err := m.source.lookUp(ctx, e.key)
	if e.gone = err == nil && !n.expires(); e.gone || err != nil {
		return err
	}
	if n.expiration.Equal(e.expiration) {
		e.due = time.Now().Add(time.Until(e.deadline) / 2)
		return nil
	}
	if m.guarded.Load() {
		return m.refreshGuarded(ctx, e, n)
	}
	exists, err := m.destination.refresh(ctx, e.key, n)
	switch missing := err == nil && !exists; {
	case n.dir && (missing || time.Now().After(e.deadline)):
		return fmt.Errorf("%w: the directory %q may have expired there", errDiverged, m.destination.absolute(e.key))
	case missing:
		err = m.destination.apply(ctx, []change{{key: e.key, node: n}})
	}
	e.copied(n)
	return err
}

// inParallel calls do for each item, for ttlWorkers at once, and returns one of its errors.
func inParallel[T any](items []T, do func(T) error) error {
	var workers sync.WaitGroup
	errs := make([]error, min(ttlWorkers, len(items)))
	for w := range errs {
		workers.Go(func() {
			for i := w; i < len(items) && errs[w] == nil; i += len(errs) {
				errs[w] = do(items[i])
			}
		})
	}
	workers.Wait()
	return cmp.Or(errs...)
}
