package failover

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// ledger lists the writes of a round. Each has a key of its own.
type ledger struct {
	mu      sync.Mutex
	entries []entry
}

type entry struct {
	api          api
	key          string
	acknowledged bool
}

func (l *ledger) add(e entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, e)
}

// check fails if an acknowledged write is lost, or if any write was applied more than once.
func (l *ledger) check(ctx context.Context, stores map[api]store) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var errs []error
	for _, e := range l.entries {
		switch applied, err := stores[e.api].countWrites(ctx, e.key); {
		case err != nil:
			return fmt.Errorf("counting the writes of %s: %w", e.key, err)
		case applied == 0 && e.acknowledged:
			errs = append(errs, fmt.Errorf("the acknowledged write of %s is lost", e.key))
		case applied > 1:
			errs = append(errs, fmt.Errorf("the write of %s was applied %d times", e.key, applied))
		}
	}
	return errors.Join(errs...)
}
