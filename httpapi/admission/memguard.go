package admission

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

// This file decides whether a process has enough memory for another long-lived client, or for a burst of requests.
//
// A fixed number of clients would not do. Their cost varies tenfold with the protocol, and they share the heap with
// caches whose size depends on the data. A measurement alone would not do either, because the live heap is known only
// after a garbage collection, and thousands of clients can arrive between two collections.
//
// A MemoryGuard therefore takes the last measurement, and corrects it by estimates for the clients that have come and gone
// since. A low estimate does no harm, because the heap's soft limit then triggers the next collection.

// Priority orders requests for memory. When memory runs short, they are rejected in this order. Ordinary requests ask
// only when very many are in flight, because they are short-lived.
type Priority int

const (
	// Burst is a request that is in flight beside very many others.
	Burst Priority = iota

	// NewWaiter is a new watch stream or wait, on any connection.
	NewWaiter

	// AddedWatch is a watch on an open stream. A rejection would end the other watches of that stream.
	AddedWatch

	// Connection is a connection that may be a probe's, an operator's or a lease holder's.
	Connection

	// Renewal is a stream that renews leases. A rejection would cost the client its leases.
	Renewal
)

// ceilings is how far each priority may fill the heap, in 32nds of the limit. Waiters stop short of the limit, so that
// the collector need not run constantly. The step to the next ceiling is a reserve. Bursts stop earlier, because their
// requests make garbage, and need more memory as they proceed.
var ceilings = [...]int{Burst: 16, NewWaiter: 30, AddedWatch: 32, Connection: 33, Renewal: 34}

const (
	// socketBytes is the kernel's memory for an idle socket, which a cgroup counts too.
	socketBytes = 3 << 10

	// The runtime is asked for a new measurement after this time, or when the estimates have changed by this much.
	sampleInterval = 100 * time.Millisecond
	sampleBytes    = 256 << 10
)

// MemoryGuard is safe for concurrent use. A nil MemoryGuard admits everything.
type MemoryGuard struct {
	limit   int
	measure func() MemorySample
	full    atomic.Bool // the limit was exceeded at the last Add

	// Each writes at most a line a minute. A gRPC connection is closed without a reason, so a burst must not hide its line.
	burstLog, clientLog zerolog.Logger

	mu       sync.Mutex
	clients  int // the sum of the estimates for long-lived clients
	requests int // and of those for requests in flight
	rest     int // the last measurement, less the estimates at that time; may be negative
	cycle    uint64

	sampledAt        time.Time
	sampledEstimates int

	rejections int
	rejectedAt time.Time
}

// NewMemoryGuard returns a MemoryGuard for a heap that may grow to limit bytes. Outside tests, measure is ReadRuntime.
func NewMemoryGuard(limit int, measure func() MemorySample, log zerolog.Logger) *MemoryGuard {
	return &MemoryGuard{limit: limit, measure: measure, burstLog: oncePerMinute(log), clientLog: oncePerMinute(log)}
}

func oncePerMinute(log zerolog.Logger) zerolog.Logger {
	return log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})
}

// Admit reports whether bytes are free beside the given number of sockets. The caller then calls Add, or
// AddRequests for a Burst.
func (g *MemoryGuard) Admit(p Priority, bytes, sockets int) bool {
	if g == nil {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if p != Burst && g.clients+bytes <= g.guaranteed() {
		return true
	}
	g.sampleLocked()
	if g.usedLocked()+bytes+sockets*socketBytes <= g.limit/32*ceilings[p] {
		return true
	}
	g.rejections++
	g.rejectedAt = time.Now()
	if p == Burst {
		g.burstLog.Warn().Int("rejected", g.rejections).Msg("out of memory for requests in flight; those of the busiest addresses are rejected")
	} else {
		g.clientLog.Warn().Int("rejected", g.rejections).Msg("out of memory for waiting clients; new ones are rejected")
	}
	return false
}

// Add counts the estimate for a client that has come, or with negative bytes for one that has gone.
func (g *MemoryGuard) Add(bytes int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sampleLocked() // first, because a collection that has ended did not see this change
	g.clients += bytes
	g.full.Store(g.clients > g.guaranteed() && g.usedLocked() > g.limit)
}

// AddRequests is Add for requests in flight. They do not use up what is guaranteed to clients.
func (g *MemoryGuard) AddRequests(bytes int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sampleLocked()
	g.requests += bytes
}

// Limit returns how far the heap may grow. A nil MemoryGuard knows of no limit, and returns 0.
func (g *MemoryGuard) Limit() int {
	if g == nil {
		return 0
	}
	return g.limit
}

func (g *MemoryGuard) usedLocked() int { return g.rest + g.clients + g.requests }

// Free estimates how far the heap may still grow. A nil MemoryGuard knows of no free memory.
func (g *MemoryGuard) Free() int {
	if g == nil {
		return 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sampleLocked()
	return max(g.limit-g.usedLocked(), 0)
}

// guaranteed returns what clients may hold in any case. A compaction or a large response can fill the heap for a
// moment, and rejecting a few clients would not help then.
func (g *MemoryGuard) guaranteed() int { return g.limit / 6 }

func (g *MemoryGuard) sampleLocked() {
	estimates := g.clients + g.requests
	drift := estimates - g.sampledEstimates
	if max(drift, -drift) < sampleBytes && time.Since(g.sampledAt) < sampleInterval {
		return
	}
	g.sampledAt = time.Now()
	g.sampledEstimates = estimates
	if s := g.measure(); s.Cycle != g.cycle {
		g.cycle = s.Cycle
		g.rest = s.Bytes - estimates
	}
}
