package budget

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Patience is how long a line may stand still before its requests are rejected.
	Patience = 10 * time.Second

	// pollInterval is how often the first request looks for memory. Waking it at each release would cost more.
	pollInterval = time.Millisecond
)

// Line makes requests wait for memory, in the order of their arrival. Its length has no limit, because package
// admission counts the memory of each request that waits. The zero Line is ready for use, and is safe for concurrent use.
type Line struct {
	waiting atomic.Int64

	once  sync.Once
	front chan struct{} // a lock that the first request holds; a channel serves its senders in order
	moved time.Time     // when a request last left with its memory; guarded by front
}

// Len returns how many requests wait.
func (l *Line) Len() int { return int(l.waiting.Load()) }

// Wait calls take from when the caller is first in line, until it succeeds. take is told for how long the caller has
// seen the line stand still. Wait reports false when that reaches Patience, or when ctx ends.
func (l *Line) Wait(ctx context.Context, take func(still time.Duration) bool) bool {
	l.waiting.Add(1)
	defer l.waiting.Add(-1)
	arrived := time.Now()
	l.once.Do(func() { l.front = make(chan struct{}, 1) })
	select {
	case l.front <- struct{}{}:
		defer func() { <-l.front }()
	case <-ctx.Done():
		return false
	}
	for {
		still := min(time.Since(arrived), time.Since(l.moved))
		if take(still) {
			l.moved = time.Now()
			return true
		}
		if ctx.Err() != nil || still >= Patience {
			return false
		}
		time.Sleep(pollInterval)
	}
}
