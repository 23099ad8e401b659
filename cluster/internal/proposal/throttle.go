package proposal

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
)

// Sizes of commands, in bytes.
const (
	largeCommand  = 16 << 10 // a command of this size or more is large
	largeInFlight = 1 << 20  // limit for the large commands in flight in one group
	tokenBytes    = 64 << 10 // one token of the throttle
	batchOpBytes  = 512      // charged for the work of each operation of a store.OpBatch
)

// throttle limits the large commands in flight. The raft log and the store handle one write at a
// time, so 64 values of 1 MiB would delay a small write behind them by seconds.
//
// A large command waits here before it gets its number, because the store must remember the
// results of all commands above the lowest number that is still pending.
type throttle struct {
	store   *store.Store
	timeout time.Duration
	stopped <-chan struct{}

	// Two semaphores, acquired in this order.
	head   chan struct{} // held while collecting tokens, so that smaller commands cannot starve a larger one
	tokens chan struct{} // one for each tokenBytes in flight
}

func newThrottle(st *store.Store, timeout time.Duration, stopped <-chan struct{}) throttle {
	return throttle{
		store: st, timeout: timeout, stopped: stopped,
		head:   make(chan struct{}, 1),
		tokens: make(chan struct{}, largeInFlight/tokenBytes),
	}
}

// acquire waits, at most t.timeout, until cmd may be proposed. A small command does not wait.
// The caller must call release when the proposal has ended.
func (t *throttle) acquire(ctx context.Context, cmd *store.Command) (release func(), err error) {
	size := commandBytes(cmd)
	if size < largeCommand {
		return func() {}, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, t.timeout, replica.ErrTimeout)
	defer cancel()
	if err := t.take(ctx, t.head); err != nil {
		return nil, err
	}
	defer func() { <-t.head }()
	taken := 0
	release = func() {
		for range taken {
			<-t.tokens
		}
	}
	for need := min((size+tokenBytes-1)/tokenBytes, cap(t.tokens)); taken < need; taken++ {
		if err := t.take(ctx, t.tokens); err != nil {
			release()
			return nil, err
		}
	}
	// The store applies large values faster than it flushes them, and it blocks all writes when
	// too much is unflushed. Wait here, before it comes to that.
	if err := t.store.WaitForBacklog(ctx); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// take acquires one unit of a semaphore.
func (t *throttle) take(ctx context.Context, semaphore chan struct{}) error {
	if ctx.Err() != nil { // select would choose at random if a unit is free
		return context.Cause(ctx)
	}
	select {
	case semaphore <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-t.stopped:
		return replica.ErrStopped
	}
}

// commandBytes estimates the size of a command in the log. A store.OpBatch always counts as large,
// because a short one can be much work for the store.
func commandBytes(cmd *store.Command) int {
	if cmd.Op != store.OpBatch {
		return len(cmd.Value) + len(cmd.PrevValue)
	}
	size := largeCommand
	for i := range cmd.Batch {
		size += batchOpBytes + len(cmd.Batch[i].Key.String()) + commandBytes(&cmd.Batch[i])
	}
	return size
}
