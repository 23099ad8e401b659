//go:build torture

package main

import (
	"sync"
	"time"
)

// fakeClock is a clock with adjustable errors: an offset, a rate (it drifts unless that is 1), and
// a strobe period at which the offset is switched off and on.
type fakeClock struct {
	mu     sync.Mutex
	since  time.Time // real time of the last call of set
	offset time.Duration
	rate   float64
	strobe time.Duration
}

func newFakeClock() *fakeClock {
	return &fakeClock{since: time.Now(), rate: 1}
}

// set replaces the clock's errors. The drift starts again from zero.
func (c *fakeClock) set(offset time.Duration, rate float64, strobe time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.since, c.offset, c.rate, c.strobe = time.Now(), offset, rate, strobe
}

func (c *fakeClock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	passed := time.Since(c.since)
	t := c.since.Add(time.Duration(float64(passed) * c.rate))
	if c.strobe > 0 && int64(passed/c.strobe)%2 == 1 {
		return t
	}
	return t.Add(c.offset)
}

// off returns the difference between the clock and the real time.
func (c *fakeClock) off() time.Duration { return time.Until(c.now()) }
