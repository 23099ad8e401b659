package mvcc

import (
	"sync"
	"sync/atomic"
	"time"
)

// Reading heavyBytes from Badger takes a third of a second at most, which is about half a percent of a core
// over readPeriod. Below that, copies of large values are not worth their memory.
const (
	readPeriod = time.Minute
	heavyBytes = 32 << 20
)

// largeReads measures how many bytes of large values are read from Badger, and so decides whether the caches
// keep such values. It affects no result, only where a value is found. It is safe for concurrent use.
type largeReads struct {
	// heavy is set for one readPeriod after heavyBytes were read within one.
	heavy atomic.Bool

	mu     sync.Mutex
	bytes  int         // in the current period
	period *time.Timer // ends the current period; nil if there is none
}

// add counts the bytes of one read.
func (r *largeReads) add(bytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.period == nil {
		r.period = time.AfterFunc(readPeriod, r.endPeriod)
	}
	r.bytes += bytes
	if r.bytes >= heavyBytes {
		r.bytes = 0
		r.heavy.Store(true)
		r.period.Reset(readPeriod)
	}
}

func (r *largeReads) endPeriod() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bytes, r.period = 0, nil
	r.heavy.Store(false)
}
