package budget

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"
)

// This file makes large requests wait for their memory, in the order of their arrival. The server does not
// read a request while it waits, so flow control holds its client back. Most clients would not repeat a rejected write.
//
// Large responses wait in a line of their own. See Share.Read.

const (
	// Window is about how much of a waiting request the server has received. The budget does not count it.
	Window = 64 << 10

	// minWaiting is the least result of MaxWaiting, however small the budget is.
	minWaiting = 256

	// A request that needs up to maxOvertaking bytes waits neither for slow uploads nor for slow readers, as long as
	// all those that have overtaken the line hold no more than 1/overtakingDivisor of the budget.
	maxOvertaking     = 4 * Window
	overtakingDivisor = 16
)

// MaxWaiting returns how many requests may wait for b if nothing counts their memory. Their windows together take as
// much as b itself.
func MaxWaiting(b *Budget) int64 { return max(b.Limit()/Window, minWaiting) }

// Queue admits requests to a part of a budget, so that a burst of writes leaves memory for reads. The zero Queue
// is ready for use, and is safe for concurrent use.
type Queue struct {
	// Divisor limits the admitted requests to 1/Divisor of the budget; 0 means 2. A single request may exceed that.
	Divisor int64

	// Bounded limits the waiting requests to MaxWaiting. It is for requests that package admission does not count.
	Bounded bool

	line                 Line
	admitted, overtaking atomic.Int64 // bytes
}

// QueuedShare is a share of a budget that can wait in a Queue.
type QueuedShare struct {
	Share
	queue    *Queue
	counter  *atomic.Int64 // one of the queue's
	admitted int64         // its part of counter
}

// Share returns an empty share of b. All shares of a queue must have the same budget.
func (q *Queue) Share(b *Budget) QueuedShare { return QueuedShare{Share: b.Share(), queue: q} }

// Admit waits for n bytes, and reports whether it has reserved them. It fails if the queue is full or stands still,
// or if ctx ends. The share must be empty: requests that held memory while they waited could block each other.
func (s *QueuedShare) Admit(ctx context.Context, n int) bool {
	q := s.queue
	inTurn := func(time.Duration) bool { return s.tryAdmit(n) }
	switch {
	case q.line.Len() == 0 && inTurn(0):
		return true
	case n <= maxOvertaking && s.tryOvertake(n):
		return true
	case q.Bounded && int64(q.line.Len()) >= MaxWaiting(s.budget):
		return false
	}
	return q.line.Wait(ctx, inTurn)
}

func (s *QueuedShare) tryAdmit(n int) bool {
	q, bytes := s.queue, int64(n)
	if all := q.admitted.Add(bytes); all > max(bytes, s.budget.Limit()/cmp.Or(q.Divisor, 2)) || !s.Take(n) {
		q.admitted.Add(-bytes)
		return false
	}
	s.counter, s.admitted = &q.admitted, bytes
	return true
}

func (s *QueuedShare) tryOvertake(n int) bool {
	q, bytes := s.queue, int64(n)
	if q.overtaking.Add(bytes) > s.budget.Limit()/overtakingDivisor {
		q.overtaking.Add(-bytes)
		return false
	}
	s.Force(n)
	s.counter, s.admitted = &q.overtaking, bytes
	return true
}

// Shrink releases all but n bytes.
func (s *QueuedShare) Shrink(n int) {
	s.Share.Shrink(n)
	if extra := s.admitted - int64(n); extra > 0 {
		s.admitted -= extra
		s.counter.Add(-extra)
	}
}

// Close releases all bytes. The share may be used again.
func (s *QueuedShare) Close() { s.Shrink(0) }
