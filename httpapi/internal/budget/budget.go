// Package budget limits the memory that clients can make a server hold, in large request bodies and
// large responses.
//
// A server has one [Budget], and each request has a [Share] of it. A request reserves bytes before
// it allocates them, and returns them when its response is sent. A read for which nothing is free waits
// in [Share.Read], and a large request in a [Queue]. Small requests are counted by package
// admission instead.
package budget

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
)

// ErrExhausted means that other requests hold the memory that a request needs. The client gets 503
// with Retry-After.
var ErrExhausted = errors.New("this server holds as much for its clients as it may: large answers that are not read yet, and large requests " +
	"that have not arrived; ask again in some seconds, ask another member, or ask for less at a time")

// Budget is a limit in bytes that all requests share. It is safe for concurrent use.
//
// The last quarter is available only to [Share.Wait]. A response that has begun may need more
// memory, and without this reserve all such responses could wait for each other forever.
type Budget struct {
	limit int64
	used  atomic.Int64
	reads Line

	reserve *Budget // for small responses, in addition to limit; see small.go

	hasWaiters atomic.Bool // freed != nil; lets release skip the lock
	mu         sync.Mutex
	freed      chan struct{} // closed at the next release; nil if there are no waiters
}

// New returns a budget with the given limit.
func New(bytes int64) *Budget {
	return &Budget{limit: bytes, reserve: &Budget{limit: bytes / reserveDivisor}}
}

// ForProcess returns the default budget of a process that may use memoryLimit bytes (0 means 1
// GiB). It is an eighth of the limit, enough for about fifty listings in a container of 128 MiB. It
// is capped at 1 GiB, enough for a few hundred concurrent writes of 1 MiB with their responses.
func ForProcess(memoryLimit int64) *Budget {
	return New(min(cmp.Or(memoryLimit, 1<<30)/8, 1<<30))
}

// Limit returns the size of the budget in bytes.
func (b *Budget) Limit() int64 { return b.limit }

// Used returns how many bytes are reserved, including those for small responses.
func (b *Budget) Used() int64 { return b.used.Load() + b.reserve.used.Load() }

// take reserves n bytes for a share that has held bytes, unless the total would exceed
// limit. The only user of the budget may exceed it; otherwise a request larger than the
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

// release returns n bytes and wakes all waiters.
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

// nextRelease returns a channel that the next release closes.
func (b *Budget) nextRelease() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.freed == nil {
		b.freed = make(chan struct{})
		b.hasWaiters.Store(true)
	}
	return b.freed
}

// Share is the part of a budget that one request holds. It is not safe for concurrent use. The zero
// Share is unlimited, and supports only Take, TakeFor, Read, Held and Close.
type Share struct {
	budget *Budget
	held   int64
	beside int64 // bytes of the same request in other shares

	// Only Read uses these.
	level    level
	setAside int64 // bytes that the budget counts for the share even while it holds fewer
	refused  int64 // what the share would have held after the last Take that failed
	isLarge  bool  // the response is known to exceed SmallResponse

	inReserve bool // the bytes count in budget.reserve, from a Read until the share is empty
}

// Share returns a share that holds nothing yet.
func (b *Budget) Share() Share { return Share{budget: b} }

// ShareBeside returns a further share of a request that has held bytes already, and keeps them for longer.
// Those do not stop it from being the only user of the budget.
func (b *Budget) ShareBeside(held int) Share { return Share{budget: b, beside: int64(held)} }

// Request is the context of a request whose body takes memory.
type Request struct {
	context.Context
	Held int // bytes, for the body and its decoded form

	// Connection is nil unless the responses of many requests can pile up in it.
	Connection interface{ Overdrawn() bool }
}

type requestKey struct{}

// Value implements context.Context.
func (r *Request) Value(key any) any {
	if key == (requestKey{}) {
		return r
	}
	return r.Context.Value(key)
}

// ShareOf returns a share for the response to the [Request] that ctx derives from, if there is one.
func (b *Budget) ShareOf(ctx context.Context) Share {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		return b.ShareBeside(r.Held)
	}
	return b.Share()
}

// HasBacklog reports whether the connection of the [Request] that ctx derives from must get no more responses for now.
func HasBacklog(ctx context.Context) bool {
	r, ok := ctx.Value(requestKey{}).(*Request)
	return ok && r.Connection != nil && r.Connection.Overdrawn()
}

// counted returns the bytes that the budget counts for the share.
func (s *Share) counted() int64 { return max(s.held, s.setAside) }

// missing returns how many bytes the budget must give, so that the share can hold n more.
func (s *Share) missing(n int) int64 { return max(s.held+int64(n)-s.counted(), 0) }

// own returns the bytes that the share's request has.
func (s *Share) own() int64 { return s.counted() + s.beside }

// Held returns how many bytes the share has.
func (s *Share) Held() int { return int(s.held) }

// Take reserves n more bytes and reports whether they were available. Use it while the request can
// still be rejected. Within Read, it assumes that the response is as large as all that the share holds.
func (s *Share) Take(n int) bool { return s.TakeFor(n, s.Held()+n) }

// TakeFor is Take for a read whose memory differs from its response, which is known to have at least response bytes.
// A read can fail here even if n is 0, because its response has become too large for the reserve.
func (s *Share) TakeFor(n, response int) bool {
	if s.budget == nil {
		return true
	}
	size := s.held + int64(n)
	if response > SmallResponse || size > maxSmallMemory {
		s.isLarge = true
	}
	if !s.take(s.missing(n), size) {
		s.refused = size
		return false
	}
	s.held = size
	return true
}

// take gets more bytes from the share's pool, so that the share can hold size bytes.
func (s *Share) take(more, size int64) bool {
	switch pool := s.pool(); {
	case s.inReserve && s.isLarge:
		return false
	case more == 0:
		return true
	case s.inReserve:
		return pool.take(more, s.counted(), pool.limit)
	default:
		return pool.take(more, s.own(), pool.ceiling(s.takeLevel(), size))
	}
}

// Wait reserves n more bytes, and blocks until they are available. It returns ctx's error if ctx
// ends first. Use it once the response has begun.
func (s *Share) Wait(ctx context.Context, n int) error {
	pool, more := s.pool(), s.missing(n)
	for more > 0 && !pool.take(more, s.own(), pool.limit) {
		freed := pool.nextRelease()
		if pool.take(more, s.own(), pool.limit) { // released before nextRelease was called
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

// Force reserves n more bytes, even beyond the limit. Use it for memory that is already allocated.
func (s *Share) Force(n int) {
	s.pool().used.Add(s.missing(n))
	s.held += int64(n)
}

// Return releases n of the share's bytes.
func (s *Share) Return(n int) {
	before := s.counted()
	s.held -= int64(n)
	s.pool().release(before - s.counted())
	s.leaveReserve()
}

// Shrink releases all but n bytes.
func (s *Share) Shrink(n int) {
	if extra := s.Held() - n; extra > 0 {
		s.Return(extra)
	}
}

// Close releases all bytes. The share may be used again.
func (s *Share) Close() { s.Shrink(0) }
