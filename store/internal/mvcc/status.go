package mvcc

import (
	"context"
	"sync"
	"sync/atomic"
)

// status is the progress of the flusher, or the failure that ended it. Callers wait on it for
// durability and for back pressure.
type status[H Head] struct {
	backlog atomic.Int64 // bytes in the memtables; decreases only under mu

	mu      sync.Mutex
	changed sync.Cond // durable or err has changed, or backlog has decreased
	durable Checkpoint[H]
	err     error
	failed  chan struct{} // closed when Fail sets err
}

// advance records a durable checkpoint, which takes the given bytes off the backlog.
func (s *status[H]) advance(c Checkpoint[H], bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.durable = c
	s.backlog.Add(-bytes)
	s.changed.Broadcast()
}

// close ends all current and future waits.
func (s *status[H]) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = ErrClosed
	}
	s.changed.Broadcast()
}

// Checkpoint returns the newest durable checkpoint.
func (e *Engine[H]) Checkpoint() Checkpoint[H] {
	e.status.mu.Lock()
	defer e.status.mu.Unlock()
	return e.status.durable
}

// Sync waits until the log position that was published before the call is durable. It returns Err
// if that can no longer happen.
func (e *Engine[H]) Sync() error {
	published := func() uint64 { return e.Head().bounds().RaftIndex }
	target := published()
	signal(e.urgent)
	s := &e.status
	s.mu.Lock()
	defer s.mu.Unlock()
	// Use may set the position back, and then target is never reached.
	for s.durable.Head.bounds().RaftIndex < min(target, published()) {
		if s.err != nil {
			return s.err
		}
		s.changed.Wait()
	}
	return nil
}

// Busy reports whether the backlog is above an eighth of its limit. The flusher then does not wait
// for its interval, and background work should pause.
func (e *Engine[H]) Busy() bool { return e.status.backlog.Load() > e.maxBacklog/8 }

// WaitForRoom blocks while the backlog is above its limit, and returns Err. The writer calls it
// before taking Config.WriteLock.
func (e *Engine[H]) WaitForRoom() error {
	s := &e.status
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.backlog.Load() > e.maxBacklog && s.err == nil {
		s.changed.Wait()
	}
	return s.err
}

// WaitForBacklog blocks until the backlog is at most a quarter of its limit, the engine fails or
// stops, or ctx ends. Only the last case is an error.
func (e *Engine[H]) WaitForBacklog(ctx context.Context) error {
	s, limit := &e.status, e.maxBacklog/4
	if s.backlog.Load() <= limit {
		return nil
	}
	defer context.AfterFunc(ctx, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.changed.Broadcast()
	})()
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.backlog.Load() > limit && s.err == nil && ctx.Err() == nil {
		s.changed.Wait()
	}
	return context.Cause(ctx)
}

// Fail stops all further flushes; published versions stay readable. Only the first error is kept,
// and Fail reports whether err is that one.
func (e *Engine[H]) Fail(err error) (first bool) {
	s := &e.status
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return false
	}
	s.err = err
	close(s.failed)
	s.changed.Broadcast()
	return true
}

// Failed returns a channel that is closed when a flush fails or Fail is called.
func (e *Engine[H]) Failed() <-chan struct{} { return e.status.failed }

// Err returns the first failure, otherwise ErrClosed after Stop, otherwise nil.
func (e *Engine[H]) Err() error {
	e.status.mu.Lock()
	defer e.status.mu.Unlock()
	return e.status.err
}
