package recipe

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// limitMarker precedes a contender's limit in the name of its key. A key without it has the limit 1.
const limitMarker = ".limit-"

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
func (s Semaphore) Acquire(ctx context.Context) (*Lease, error) { return s.acquire(ctx, true) }

// TryAcquire is like Acquire, but returns [ErrLocked] instead of waiting.
func (s Semaphore) TryAcquire(ctx context.Context) (*Lease, error) { return s.acquire(ctx, false) }

func (s Semaphore) acquire(ctx context.Context, wait bool) (*Lease, error) {
	if s.Limit < 1 {
		return nil, fmt.Errorf("a limit of %d admits nobody; the least is 1", s.Limit)
	}
	suffix := ""
	if s.Limit > 1 {
		suffix = limitMarker + strconv.Itoa(s.Limit)
	}
	for {
		lease, err := join(ctx, s.Client, s.Dir, suffix, s.TTL, s.Value)
		if err != nil {
			return nil, err
		}
		err = lease.while(ctx, func(ctx context.Context) error { return s.awaitTurn(ctx, lease.entry, wait) })
		if err == nil {
			return lease, nil
		}
		lease.abort(ctx)
		if !errors.Is(err, ErrLost) { // a waiter that has lost its place takes a new one
			return nil, err
		}
	}
}

// awaitTurn returns nil when own is among the holders.
func (s Semaphore) awaitTurn(ctx context.Context, own entry, wait bool) error {
	for {
		l, err := list(ctx, s.Client, s.Dir)
		if err != nil {
			return err
		}
		contenders := l.leases()
		i := slices.IndexFunc(contenders, func(n *client.Node) bool { return n.Key == own.key })
		holders := countHolders(contenders)
		switch {
		case i < 0:
			return errRemoved
		case i < holders && i+1 < len(contenders) && sharing(contenders[i], contenders[i+1]):
			return wakeNext(ctx, own)
		case i < holders:
			return nil
		case !wait:
			return ErrLocked
		}
		// Nothing changes for this waiter until the one before it leaves or is admitted.
		// Only the first waiter can take the place of any holder.
		watched := contenders[i-1].Key
		if i == holders && sharing(contenders[i-1], contenders[i]) {
			watched = s.Dir
		}
		if err := s.Client.AwaitChange(ctx, watched, l.index); err != nil {
			return err
		}
	}
}

// countHolders returns the length of the longest run of oldest contenders that all their limits
// allow. Whoever joins or leaves, a contender that is in this run stays in it.
func countHolders(contenders []*client.Node) int {
	lowest := math.MaxInt
	for i, n := range contenders {
		if lowest = min(lowest, limitOf(n)); i >= lowest {
			return i
		}
	}
	return len(contenders)
}

func limitOf(n *client.Node) int { return max(1, numberIn(n.Key, limitMarker)) }

// sharing reports whether two contenders can be holders together.
func sharing(a, b *client.Node) bool { return limitOf(a) > 1 && limitOf(b) > 1 }

// wakeNext rewrites the key of a new holder, which the contender behind it may be watching.
// The key keeps its CreatedIndex, and so its place.
func wakeNext(ctx context.Context, own entry) error {
	_, err := retry(ctx, func() (*client.Response, error) {
		return own.client.Set(ctx, own.key, own.value, &client.SetOptions{TTL: own.ttl, PrevExist: new(true)})
	})
	if isGone(err) {
		return errRemoved
	}
	return err
}
