// Package hedge repeats a read that stays silent, without giving up the first attempt. A load balancer may have
// passed that attempt to a frozen member, and passes the next to another. A short time-out would do the same, but
// would never let a slow member finish.
package hedge

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	interval    = 3 * time.Second
	maxAttempts = 5
)

// Do returns the first success of attempt, or the failure of its first call. It calls attempt again after each
// interval in which no call has reported progress. All calls have ended when Do returns; discard, unless it is nil,
// has got the other successes.
func Do[T any](ctx context.Context, attempt func(ctx context.Context, progress func()) (T, error), discard func(T)) (T, error) {
	return After(ctx, 0, attempt, discard)
}

// After is Do for a long poll, which is expected to be silent for wait.
func After[T any](ctx context.Context, wait time.Duration, attempt func(ctx context.Context, progress func()) (T, error), discard func(T)) (result T, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var decided, heard atomic.Bool
	var calls sync.WaitGroup
	call := func(first bool) {
		switch r, failure := attempt(ctx, func() { heard.Store(true) }); {
		case (failure == nil || first) && !decided.Swap(true):
			result, err = r, failure
			cancel()
		case failure == nil && discard != nil:
			discard(r)
		}
	}
	calls.Go(func() {
		for n := 1; n < maxAttempts; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(wait + interval):
			}
			if !heard.Swap(false) {
				n++
				calls.Go(func() { call(false) })
			}
		}
	})
	call(true)
	calls.Wait()
	return result, err
}
