package history

import (
	"sync"
	"time"
)

// Clock is the run's monotonic clock.
type Clock struct{ start time.Time }

// NewClock starts a clock.
func NewClock() Clock { return Clock{start: time.Now()} }

// Now returns the time since the clock was started.
func (c Clock) Now() time.Duration { return time.Since(c.start) }

// Recorder collects the operations of all clients. It is safe for concurrent use.
type Recorder struct {
	Clock Clock

	mu  sync.Mutex
	ops []*Op
}

// NewRecorder returns an empty recorder with its own clock.
func NewRecorder() *Recorder { return &Recorder{Clock: NewClock()} }

// Next returns an empty recorder with the clock of r.
func (r *Recorder) Next() *Recorder { return &Recorder{Clock: r.Clock} }

// Add records an operation that has ended or timed out.
func (r *Recorder) Add(op *Op) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ops = append(r.ops, op)
}

// Ops returns the operations so far, in the order in which they ended.
func (r *Recorder) Ops() []*Op {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]*Op(nil), r.ops...)
}

// Highest returns the largest index any acknowledged write was given.
func (r *Recorder) Highest() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	var highest uint64
	for _, op := range r.ops {
		if op.Outcome == OK && op.Kind.Writes() {
			highest = max(highest, op.Index)
		}
	}
	return highest
}
