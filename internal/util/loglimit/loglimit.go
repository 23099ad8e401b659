// Package loglimit bounds the log lines that outsiders can cause, without letting one frequent
// cause hide the others.
package loglimit

import (
	"math/bits"
	"sync"
	"time"
)

const (
	period  = time.Minute
	maxKeys = 256 // per period; further keys share one count
)

// Counter counts occurrences by key, per minute. The zero value is ready, and safe for concurrent use.
type Counter struct {
	mu     sync.Mutex
	start  time.Time
	counts map[string]uint
	others uint
}

// Add counts one occurrence of key, and returns its number in the current minute. log is set for the
// 1st, 2nd, 4th, 8th and so on, so the last line of a burst tells its size to within a half.
func (c *Counter) Add(key string) (n uint, log bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil || time.Since(c.start) >= period {
		c.start, c.counts, c.others = time.Now(), map[string]uint{}, 0
	}
	if _, known := c.counts[key]; known || len(c.counts) < maxKeys {
		c.counts[key]++
		n = c.counts[key]
	} else {
		c.others++
		n = c.others
	}
	return n, bits.OnesCount(n) == 1
}
