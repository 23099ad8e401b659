package proposal

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// LargeCommand is the cost in bytes from which a command is throttled and gets an entry of its own.
const LargeCommand = 16 << 10

// Sizes of the throttle, in bytes.
const (
	largeInFlight = 1 << 20 // limit for the large commands in flight in one group
	tokenBytes    = 4 << 10 // one token of the throttle
)

// Backlog is what a store has applied and not flushed yet.
type Backlog interface {
	// WaitForBacklog waits until little remains to be flushed, or returns the cause if ctx ends first.
	WaitForBacklog(ctx context.Context) error
}

// throttle limits the large commands in flight. The raft log and the store handle one write at a
// time, so 64 values of 1 MiB would delay a small write behind them by seconds.
//
// A large command waits here before it gets its number, because the store must remember the
// results of all commands above the lowest number that is still pending.
type throttle struct {
	store   Backlog
	timeout time.Duration
	stopped <-chan struct{}

	// Two semaphores, acquired in this order.
	head   chan struct{} // held while collecting tokens, so that smaller commands cannot starve a larger one
	tokens chan struct{} // one for each tokenBytes in flight
}

func newThrottle(st Backlog, timeout time.Duration, stopped <-chan struct{}) throttle {
	return throttle{
		store: st, timeout: timeout, stopped: stopped,
		head:   make(chan struct{}, 1),
		tokens: make(chan struct{}, largeInFlight/tokenBytes),
	}
}

// releaseNothing is the release of a command that holds no tokens. In a generic function, a literal would be allocated.
func releaseNothing() {}

// acquire waits, at most t.timeout, until a command of the given size may be proposed. A small one
// does not wait. The caller must call release when the proposal has ended.
func (t *throttle) acquire(ctx context.Context, size int) (release func(), err error) {
	if size < LargeCommand {
		return releaseNothing, nil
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
