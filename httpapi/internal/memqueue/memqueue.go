// Package memqueue makes large requests wait for their memory, in the order of their arrival. The server does not
// read a request while it waits, so flow control holds its client back. Most clients would not repeat a rejected write.
package memqueue

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/budget"
)

const (
	// Window is about how much of a waiting request the server has received. The budget does not count it.
	Window = 64 << 10

	// minWaiting is how many requests may wait, however small the budget is.
	minWaiting = 256

	// patience is how long the queue may stand still before its requests are rejected.
	patience = 10 * time.Second

	// pollInterval is how often the first request looks for memory. budget.Share.Wait does not suit, because it
	// takes the quarter that is reserved for responses.
	pollInterval = time.Millisecond
)

// MaxWaiting returns how many requests may wait for b. Their windows together take as much as b itself.
func MaxWaiting(b *budget.Budget) int64 { return max(b.Limit()/Window, minWaiting) }

// Queue admits requests to a part of a budget, so that a burst of writes leaves memory for reads. The zero Queue
// is ready for use, and is safe for concurrent use.
type Queue struct {
	// Divisor limits the admitted requests to 1/Divisor of the budget; 0 means 2. A single request may exceed that.
	Divisor int64

	admitted atomic.Int64 // bytes
	waiting  atomic.Int64 // requests

	once  sync.Once
	front chan struct{} // a lock that the first request holds; a channel serves its senders in order
	moved time.Time     // when a waiting request was last admitted; guarded by front
}

// Share is a share of a budget that can wait in a Queue.
type Share struct {
	budget.Share
	budget   *budget.Budget
	queue    *Queue
	admitted int64 // its part of queue.admitted
}

// Share returns an empty share of b. All shares of a queue must have the same budget.
func (q *Queue) Share(b *budget.Budget) Share { return Share{Share: b.Share(), budget: b, queue: q} }

// Admit waits for n bytes, and reports whether it has reserved them. It fails if the queue is full or stands still,
// or if ctx ends. The share must be empty: requests that held memory while they waited could block each other.
func (s *Share) Admit(ctx context.Context, n int) bool {
	q := s.queue
	// A request that fits into a window has arrived already, so it overtakes the larger requests.
	if n <= 2*Window && s.Take(n) || q.waiting.Load() == 0 && s.tryAdmit(n) {
		return true
	}
	defer q.waiting.Add(-1)
	if q.waiting.Add(1) > MaxWaiting(s.budget) {
		return false
	}
	arrived := time.Now()
	q.once.Do(func() { q.front = make(chan struct{}, 1) })
	select {
	case q.front <- struct{}{}:
		defer func() { <-q.front }()
	case <-ctx.Done():
		return false
	}
	for !s.tryAdmit(n) {
		if ctx.Err() != nil || min(time.Since(arrived), time.Since(q.moved)) >= patience {
			return false
		}
		time.Sleep(pollInterval)
	}
	q.moved = time.Now()
	return true
}

func (s *Share) tryAdmit(n int) bool {
	q, bytes := s.queue, int64(n)
	if all := q.admitted.Add(bytes); all > max(bytes, s.budget.Limit()/cmp.Or(q.Divisor, 2)) || !s.Take(n) {
		q.admitted.Add(-bytes)
		return false
	}
	s.admitted = bytes
	return true
}

// Shrink releases all but n bytes.
func (s *Share) Shrink(n int) {
	if extra := s.Held() - n; extra > 0 {
		s.Return(extra)
	}
	if extra := s.admitted - int64(n); extra > 0 {
		s.admitted -= extra
		s.queue.admitted.Add(-extra)
	}
}

// Close releases all bytes. The share may be used again.
func (s *Share) Close() { s.Shrink(0) }
