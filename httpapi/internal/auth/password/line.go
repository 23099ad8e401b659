package password

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/refcount"
)

// patience is how long an attempt waits for bcrypt while its line makes no progress.
const patience = 30 * time.Second

// line is where attempts wait for bcrypt, which runs on at most half of the processors. An attempt first takes the turn
// of its address, so a flood from one address has only one waiter for the processors.
//
// A fleet that logs in at once may need minutes, so an attempt waits for as long as the line makes progress. Only a
// password that bcrypt finds right is progress. If wrong or remembered ones counted, a flood would keep itself waiting.
type line struct {
	processors chan struct{} // a semaphore
	lanes      refcount.Map[string, *lane]

	mu        sync.Mutex // also guards the lanes' verdicts
	lastRight time.Time
}

// lane is the attempts of one address.
type lane struct {
	turn chan struct{} // a lock that serves in the order of arrival

	failing   bool // the last verdict was "wrong", so other addresses' progress does not count
	lastRight time.Time
}

// join returns the lane of an address, and a context that ends with ErrThrottled when the attempt must give up. The
// caller must call leave.
func (l *line) join(ctx context.Context, network string) (_ context.Context, own *lane, leave func()) {
	own = l.lanes.Acquire(network, func() *lane { return &lane{turn: make(chan struct{}, 1)} })
	ctx, cancel := context.WithCancelCause(ctx)
	// A timer, because a waiter that woke up to look would lose its place in a channel's queue.
	var timer *time.Timer
	l.mu.Lock()
	defer l.mu.Unlock()
	timer = time.AfterFunc(patience, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if left := patience - time.Since(l.progressLocked(own)); left > 0 && ctx.Err() == nil {
			timer.Reset(left)
		} else {
			cancel(ErrThrottled)
		}
	})
	return ctx, own, func() {
		cancel(nil)
		timer.Stop()
		l.lanes.Release(network)
	}
}

// progressLocked returns when the attempts of a lane last had a reason to go on waiting.
func (l *line) progressLocked(own *lane) time.Time {
	if own.failing {
		return own.lastRight
	}
	return l.lastRight
}

// record notes a verdict of bcrypt.
func (l *line) record(own *lane, right bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	own.failing = !right
	if right {
		own.lastRight = time.Now()
		l.lastRight = own.lastRight
	}
}

// acquire takes a place in a semaphore, unless ctx ends first.
func acquire(ctx context.Context, semaphore chan<- struct{}) error {
	if ctx.Err() != nil { // select would choose at random
		return context.Cause(ctx)
	}
	select {
	case semaphore <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
