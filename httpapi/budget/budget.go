// Package budget bounds the memory that clients can make a server hold: answers
// that are being made or not read yet, and bodies that are still arriving.
//
// What is small does without: it is over before it matters. For the rest there
// is one Budget, of which every request has a Share. Memory is taken before the
// work that fills it, and given back when its last byte is with the client.
package budget

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
)

// ErrExhausted says that a request needs memory which others hold. Clients are
// told so with 503 and Retry-After.
var ErrExhausted = errors.New("this server holds as much for its clients as it may: large answers that are not read yet, and large requests " +
	"that have not arrived; ask again in some seconds, ask another member, or ask for less at a time")

// Budget is a number of bytes that many share. Its methods and those of different
// shares may be called concurrently.
//
// A quarter is reserved for those who have begun: a request that is let in
// may need more on its way, and if only such requests were left, each waiting for the
// others, none would ever end.
type Budget struct {
	limit int64
	used  atomic.Int64

	hasWaiters atomic.Bool // freed is set
	mu         sync.Mutex
	freed      chan struct{} // closed when something is given back; nil if nobody waits
}

// New returns a budget of so many bytes.
func New(bytes int64) *Budget { return &Budget{limit: bytes} }

// ForProcess returns the budget of a process that may use so much memory, 0 for 1 GiB: an eighth,
// which is enough for some fifty listings in a container of 128 MiB, and 1 GiB at most: for some
// hundred writes of 1 MiB at once, each with the answer that shows the old value and the new one.
func ForProcess(memoryLimit int64) *Budget {
	return New(min(cmp.Or(memoryLimit, 1<<30)/8, 1<<30))
}

// Limit returns how many bytes there are.
func (b *Budget) Limit() int64 { return b.limit }

// Used returns how many bytes are taken.
func (b *Budget) Used() int64 { return b.used.Load() }

// take takes n bytes for somebody who holds some already, if no more than limit are
// taken then. Who is alone gets what it needs: otherwise what is larger than the
// budget could never be served.
func (b *Budget) take(n, held, limit int64) bool {
	for {
		used := b.used.Load()
		if used+n > limit && used > held {
			return false
		}
		if b.used.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

// release gives n bytes back.
func (b *Budget) release(n int64) {
	b.used.Add(-n)
	if !b.hasWaiters.Load() {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.freed != nil {
		close(b.freed)
		b.freed = nil
		b.hasWaiters.Store(false)
	}
}

// nextRelease returns a channel that is closed when something is given back after the call.
func (b *Budget) nextRelease() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.freed == nil {
		b.freed = make(chan struct{})
		b.hasWaiters.Store(true)
	}
	return b.freed
}

// Share is what one request has of a budget. It is used by one goroutine at a time. The
// zero Share is of none, and gets whatever it takes.
type Share struct {
	budget *Budget
	held   int64
}

// Share returns a share that holds nothing yet.
func (b *Budget) Share() Share { return Share{budget: b} }

// Held returns how many bytes the share has.
func (s *Share) Held() int { return int(s.held) }

// Take takes n bytes more and reports whether they were to be had. It is for requests
// that can still be refused.
func (s *Share) Take(n int) bool {
	if s.budget == nil {
		return true
	}
	if !s.budget.take(int64(n), s.held, s.budget.limit-s.budget.limit/4) {
		return false
	}
	s.held += int64(n)
	return true
}

// Wait takes n bytes more as soon as they are to be had, or returns the error of
// ctx. It is for requests that have begun to be answered.
func (s *Share) Wait(ctx context.Context, n int) error {
	for !s.budget.take(int64(n), s.held, s.budget.limit) {
		freed := s.budget.nextRelease()
		if s.budget.take(int64(n), s.held, s.budget.limit) { // given back before we waited
			break
		}
		select {
		case <-freed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.held += int64(n)
	return nil
}

// Force takes n bytes more whether or not they are to be had, so that others find less:
// for what is in memory already.
func (s *Share) Force(n int) {
	s.budget.used.Add(int64(n))
	s.held += int64(n)
}

// Return gives back n of the bytes that the share has.
func (s *Share) Return(n int) {
	s.held -= int64(n)
	s.budget.release(int64(n))
}

// Close gives everything back. The share may be used again.
func (s *Share) Close() {
	if s.held != 0 {
		s.Return(int(s.held))
	}
}
