package recipe

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

// Semaphore is a fair lock that up to Limit processes hold at the same time.
//
// Each contender has a lease in Dir, and they are admitted oldest first. There
// are never more holders than the lowest Limit among them, and a [Lock] on the
// same Dir has the limit 1. A release wakes the first waiter, which wakes the next.
//
// Each holder has a [Lease.Token] of its own, and several are valid at once. So
// a resource cannot reject all but the highest: fence with [Lease.Guard].
type Semaphore struct {
	Client *client.Client
	Dir    string
	Limit  int
	TTL    time.Duration // how long a dead holder or waiter keeps its place
	Value  string        // optional: tells people who the contender is
}

// Acquire waits until the caller is a holder. The caller releases the lease.
func (s Semaphore) Acquire(ctx context.Context) (*Lease, error) { return s.acquire(ctx, coord.Forever) }

// TryAcquire is like Acquire, but returns [ErrLocked] instead of waiting.
func (s Semaphore) TryAcquire(ctx context.Context) (*Lease, error) {
	return s.acquire(ctx, coord.NoWait)
}

func (s Semaphore) acquire(ctx context.Context, until time.Time) (*Lease, error) {
	held, err := coord.Line{Terms: terms(s.Client, s.Dir, s.TTL, s.Value), Limit: s.Limit}.Acquire(ctx, until)
	if _, locked := errors.AsType[*coord.LockedError](err); locked {
		return nil, ErrLocked
	}
	if err != nil {
		return nil, err
	}
	return &Lease{held}, nil
}
