package replica

import (
	"context"
	"sync"
	"time"
)

// maxRoundWait is how long readers wait for the ReadIndex that is in flight before theirs begins anyway.
// So a slow network or a lost quorum adds no more than this to a read.
const maxRoundWait = 2 * time.Millisecond

// ReadBarrier lets concurrent readers share a ReadIndex. Dragonboat shares one only among the requests of
// a single step, so steady reads would keep all members busy with heartbeats.
//
// Invariant: a reader gets the result of a ReadIndex that began after its call.
type ReadBarrier struct {
	readIndex func(context.Context) error

	mu       sync.Mutex
	inFlight int
	next     *readRound // that has not begun; nil if nobody waits
}

// readRound is one ReadIndex for all readers that came while another was in flight.
type readRound struct {
	timer *time.Timer
	done  chan struct{}
	err   error // valid when done is closed
}

// NewReadBarrier returns a barrier over readIndex, which must end by itself as Replica.ReadIndex does.
func NewReadBarrier(readIndex func(context.Context) error) *ReadBarrier {
	return &ReadBarrier{readIndex: readIndex}
}

// Wait is like Replica.ReadIndex. A single reader never waits for another.
func (b *ReadBarrier) Wait(ctx context.Context) error {
	b.mu.Lock()
	r := b.next
	if r == nil && b.inFlight == 0 {
		b.inFlight++
		b.mu.Unlock()
		defer b.finish()
		return b.readIndex(ctx)
	}
	if r == nil {
		r = b.addRoundLocked()
	}
	b.mu.Unlock()
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (b *ReadBarrier) addRoundLocked() *readRound {
	r := &readRound{done: make(chan struct{})}
	r.timer = time.AfterFunc(maxRoundWait, func() { b.run(r) })
	b.next = r
	return r
}

// finish ends a ReadIndex, and begins the next unless its timer has.
func (b *ReadBarrier) finish() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.inFlight--; b.next != nil && b.next.timer.Stop() {
		go b.run(b.next)
	}
}

// run is called once for each round. No reader's context may end it, since others wait for it too.
func (b *ReadBarrier) run(r *readRound) {
	b.mu.Lock()
	b.next = nil
	b.inFlight++
	b.mu.Unlock()
	r.err = b.readIndex(context.Background())
	close(r.done)
	b.finish()
}
