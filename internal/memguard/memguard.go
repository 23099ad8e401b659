// Package memguard decides whether a process has enough memory for another long-lived client.
//
// A fixed number of clients would not do. Their cost varies tenfold with the protocol, and they share the heap with
// caches whose size depends on the data. A measurement alone would not do either, because the live heap is known only
// after a garbage collection, and thousands of clients can arrive between two collections.
//
// A Guard therefore takes the last measurement, and corrects it by estimates for the clients that have come and gone
// since. A low estimate does no harm, because the heap's soft limit then triggers the next collection.
package memguard

import (
	"sync"
	"time"
)

// Priority orders requests for memory. Each priority may use a sixteenth of the limit more than the one before it.
type Priority int

const (
	// NewWaiter is the first wait of a connection. It stops short of the limit, so the collector need not run constantly.
	NewWaiter Priority = iota

	// Connection is a connection that may be a probe's or an operator's.
	Connection

	// Established is another wait on a connection that already has one. Rejecting a v3 watch ends its whole stream.
	Established
)

const (
	// socketBytes is the kernel's memory for an idle socket, which a cgroup counts too.
	socketBytes = 3 << 10

	// The runtime is asked for a new measurement after this time, or when the estimates have changed by this much.
	sampleInterval = 100 * time.Millisecond
	sampleBytes    = 256 << 10
)

// Guard is safe for concurrent use. A nil Guard admits everything.
type Guard struct {
	limit   int
	measure func() Sample

	mu      sync.Mutex
	clients int // the sum of the estimates
	rest    int // the last measurement, less the estimates at that time; may be negative
	cycle   uint64

	sampledAt      time.Time
	sampledClients int

	rejections int
	rejectedAt time.Time
}

// New returns a Guard for a heap that may grow to limit bytes. Outside tests, measure is ReadRuntime.
func New(limit int, measure func() Sample) *Guard { return &Guard{limit: limit, measure: measure} }

// Admit reports whether bytes are free beside the given number of sockets. The caller then calls Add.
func (g *Guard) Admit(p Priority, bytes, sockets int) bool {
	if g == nil {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	// A compaction or a large response can fill the heap for a moment. Rejecting a few clients would not help then.
	if g.clients+bytes <= g.limit/6 {
		return true
	}
	g.sampleLocked()
	if g.rest+g.clients+bytes+sockets*socketBytes <= g.limit+int(p-Connection)*(g.limit/16) {
		return true
	}
	g.rejections++
	g.rejectedAt = time.Now()
	return false
}

// Add counts the estimate for a client that has come, or with negative bytes for one that has gone.
func (g *Guard) Add(bytes int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sampleLocked() // first, because a collection that has ended did not see this change
	g.clients += bytes
}

func (g *Guard) sampleLocked() {
	drift := g.clients - g.sampledClients
	if max(drift, -drift) < sampleBytes && time.Since(g.sampledAt) < sampleInterval {
		return
	}
	g.sampledAt, g.sampledClients = time.Now(), g.clients
	if s := g.measure(); s.Cycle != g.cycle {
		g.cycle, g.rest = s.Cycle, s.Bytes-g.clients
	}
}
