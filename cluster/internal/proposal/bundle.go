package proposal

import (
	"time"

	"github.com/lni/dragonboat/v4"
)

const (
	// fullBundle is the size in bytes at which a bundle accepts no more commands. It limits the
	// size of a log entry, and how long its commands delay each other.
	fullBundle = 64 << 10
	// maxOpenTime is how long a waiting bundle accepts commands. It is short because all of them
	// share the deadline of the first.
	maxOpenTime = 100 * time.Millisecond

	// maxInFlight bundles may be in flight if a raft round takes slowRound or longer. There,
	// waiting for the previous bundle would cost each write half a round. With faster rounds one
	// bundle at a time is better: with 64 writers and one member it needs a fifth less CPU than
	// four, and has more throughput.
	maxInFlight = 4
	slowRound   = 2 * time.Millisecond
)

// bundle is a set of proposals that share one log entry. An entry costs raft more than a command
// costs the store, so commands that arrive while an entry is in flight are sent together.
//
// The goroutine of the first proposal, the driver, sends the bundle. The others only wait.
type bundle[R any] struct {
	created time.Time
	ready   chan struct{} // closed when the bundle may be sent; nil if it was never queued

	// Guarded by Proposer.mu. entry and proposals do not change once the bundle is sealed.
	entry      *entryBuffer // nil after Proposer.finish
	proposals  []*proposal[R]
	unanswered int  // number of proposals without a result
	inFlight   bool // counted in pipeline.inFlight
	dispatched time.Time

	// Used by the driver only.
	release     func() // returns the bundle's tokens to the throttle
	resendAfter time.Duration
	term        uint64 // raft term at the first attempt
	attempts    int
	request     *dragonboat.RequestState // the attempt in progress, or nil
}

func newBundle[R any](now time.Time) *bundle[R] {
	return &bundle[R]{created: now, entry: takeEntryBuffer(), resendAfter: firstResend}
}

// pipeline decides which bundle a command joins and when a bundle may be sent. A single writer
// never waits. It is guarded by Proposer.mu.
type pipeline[R any] struct {
	open      *bundle[R]    // the newest bundle, until it is sealed
	queue     []*bundle[R]  // waiting to be dispatched, oldest first
	inFlight  int           // number of bundles dispatched and not completed
	lastRound time.Duration // from dispatch to completion of the last bundle
}

// current returns the bundle for the next command, which may be a new one.
func (p *pipeline[R]) current(now time.Time) *bundle[R] {
	if b := p.open; b != nil && len(b.entry.bytes) < fullBundle && now.Sub(b.created) < maxOpenTime {
		return b
	}
	b := newBundle[R](now)
	p.open = b
	if len(p.queue) == 0 && p.mayDispatch() {
		p.dispatch(b, now)
	} else {
		b.ready = make(chan struct{})
		p.queue = append(p.queue, b)
		p.dispatchQueued(now)
	}
	return b
}

// mayDispatch reports whether another bundle may be in flight. If several are queued, the oldest
// accepts no more commands and gains nothing by waiting.
func (p *pipeline[R]) mayDispatch() bool {
	return p.inFlight == 0 || p.inFlight < maxInFlight && (p.lastRound >= slowRound || len(p.queue) > 1)
}

func (p *pipeline[R]) dispatch(b *bundle[R], now time.Time) {
	b.inFlight, b.dispatched = true, now
	p.inFlight++
}

// dispatchQueued wakes the drivers of as many queued bundles as may be in flight.
func (p *pipeline[R]) dispatchQueued(now time.Time) {
	for len(p.queue) > 0 && p.mayDispatch() {
		b := p.queue[0]
		p.queue[0] = nil
		p.queue = p.queue[1:]
		p.dispatch(b, now)
		close(b.ready)
	}
}

// seal keeps further commands out of b.
func (p *pipeline[R]) seal(b *bundle[R]) {
	if p.open == b {
		p.open = nil
	}
}

// complete makes room for the next bundle. It does nothing if b is not in flight.
func (p *pipeline[R]) complete(b *bundle[R]) {
	if !b.inFlight {
		return
	}
	now := time.Now()
	b.inFlight = false
	p.inFlight--
	p.lastRound = now.Sub(b.dispatched)
	p.dispatchQueued(now)
}
