package main

import (
	"errors"
	"slices"
	"sync"
	"time"
)

// timeline holds the times at which a probe has succeeded. It is safe for concurrent use.
type timeline struct {
	mu      sync.Mutex
	times   []time.Time // ascending
	lastErr error
}

// record notes the result of a request that has just ended.
func (t *timeline) record(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		t.lastErr = err
		return
	}
	t.times = append(t.times, time.Now())
}

// succeededAfter returns nil if there is a success after the given time.
func (t *timeline) succeededAfter(since time.Time) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.times) > 0 && t.times[len(t.times)-1].After(since) {
		return nil
	}
	return errors.Join(errors.New("no request succeeds"), t.lastErr)
}

// longestGap returns the longest time between two successes, of which the second came after since.
func (t *timeline) longestGap(since time.Time) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	var longest time.Duration
	for i := 1; i < len(t.times); i++ {
		if t.times[i].After(since) {
			longest = max(longest, t.times[i].Sub(t.times[i-1]))
		}
	}
	return longest
}

// untilFirst returns the time from since to the next success, which must exist.
func (t *timeline) untilFirst(since time.Time) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := slices.IndexFunc(t.times, since.Before)
	return t.times[next].Sub(since)
}
