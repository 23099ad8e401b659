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
	// four, and has more throughput. Among many writers slowCrowdedRound applies, because busy
	// processors make rounds slow too, and more bundles would make that worse.
	maxInFlight      = 4
	slowRound        = 2 * time.Millisecond
	slowCrowdedRound = 10 * time.Millisecond
	// maxFullInFlight replaces maxInFlight while full bundles wait, so that one fsync takes 1 MiB of a burst.
	maxFullInFlight = largeInFlight / fullBundle

	// Writers that have just got their results often write again at once. So a bundle lingers until
	// it has three quarters of the commands that were pending at the end of the last round. If it
	// waited for all, the wait would grow with each round where writers are independent. It lingers
	// only for manyWriters or more, and until maxLinger after that round.
	manyWriters = 8
	maxLinger   = 2 * time.Millisecond
)

// bundle is a set of proposals that share one log entry. An entry costs raft more than a command
// costs the store, so commands that arrive while an entry is in flight are sent together.
//
// The goroutine of the first proposal, the driver, sends the bundle. The others only wait.
type bundle[R any] struct {
	lane    *pipeline[R] // nil for a command that goes alone
	created time.Time
	ready   chan struct{} // closed when the bundle may be sent; nil if it was never queued

	// Guarded by Proposer.mu. Once the bundle is sealed, proposals is fixed and entry is the driver's.
	entry      *entryBuffer // nil after Proposer.finish
	proposals  []*proposal[R]
	unanswered int  // number of proposals without a result
	inFlight   bool // counted in pipeline.inFlight
	sealed     time.Time

	// Used by the driver only.
	release     func()         // returns the bundle's tokens to the throttle
	unsettled   []*proposal[R] // those whose commands are in entry
	deadline    time.Time
	resendAfter time.Duration
	term        uint64 // raft term at the first attempt
	attempts    int
	request     *dragonboat.RequestState // the attempt in progress if raft has it, or nil
	posted      bool                     // the attempt in progress is a post
}

func newBundle[R any](now time.Time) *bundle[R] {
	return &bundle[R]{created: now, entry: takeEntryBuffer()}
}

// pipeline decides which bundle a command joins and when a bundle may be sent. A single writer
// never waits. It is guarded by Proposer.mu.
type pipeline[R any] struct {
	open     *bundle[R]   // the newest bundle, until it is sealed
	queue    []*bundle[R] // waiting to be dispatched, oldest first
	inFlight int          // number of bundles dispatched and not completed
	commands int          // number of commands in all these bundles

	// A round lasts from the sealing of a bundle to its completion.
	lastEnd   time.Time     // end of the last round
	lastRound time.Duration // and its length
	expected  int           // number of commands for which the open bundle lingers
	gathered  chan struct{} // non-nil while it lingers; closed when it need not any more
}

// current returns the bundle for the next command, which may be a new one. The caller must add the
// command to it.
func (p *pipeline[R]) current(now time.Time) *bundle[R] {
	p.commands++
	if b := p.open; b != nil && len(b.entry.bytes) < fullBundle && now.Sub(b.created) < maxOpenTime {
		if len(b.proposals)+1 >= p.expected {
			p.endLinger()
		}
		return b
	}
	p.endLinger()
	b := newBundle[R](now)
	b.lane, p.open = p, b
	if len(p.queue) == 0 && p.mayDispatch() {
		p.dispatch(b)
	} else {
		b.ready = make(chan struct{})
		p.queue = append(p.queue, b)
		p.dispatchQueued()
	}
	return b
}

// mayDispatch reports whether another bundle may be in flight. If several are queued, the oldest
// accepts no more commands and gains nothing by waiting.
func (p *pipeline[R]) mayDispatch() bool {
	if len(p.queue) > 0 && p.queue[0].entry != nil && len(p.queue[0].entry.bytes) >= fullBundle {
		return p.inFlight < maxFullInFlight
	}
	return p.inFlight == 0 || p.inFlight < maxInFlight && (p.slow() || len(p.queue) > 1)
}

// slow reports whether the last round was long enough for several bundles to be worth their cost.
func (p *pipeline[R]) slow() bool {
	if p.expected >= manyWriters {
		return p.lastRound >= slowCrowdedRound
	}
	return p.lastRound >= slowRound
}

func (p *pipeline[R]) dispatch(b *bundle[R]) {
	b.inFlight = true
	p.inFlight++
}

// dispatchQueued wakes the drivers of as many queued bundles as may be in flight.
func (p *pipeline[R]) dispatchQueued() {
	for len(p.queue) > 0 && p.mayDispatch() {
		b := p.queue[0]
		p.queue[0] = nil
		p.queue = p.queue[1:]
		p.dispatch(b)
		close(b.ready)
	}
}

// linger says whether b, which is dispatched, should wait for more commands: at most for limit, and
// until gathered is closed. gathered is nil if it should not.
func (p *pipeline[R]) linger(b *bundle[R], now time.Time) (gathered <-chan struct{}, limit time.Duration) {
	limit = maxLinger - now.Sub(p.lastEnd)
	if p.open != b || p.expected < manyWriters || len(b.proposals) >= p.expected || limit <= 0 {
		return nil, 0
	}
	p.gathered = make(chan struct{})
	return p.gathered, limit
}

func (p *pipeline[R]) endLinger() {
	if p.gathered != nil {
		close(p.gathered)
		p.gathered = nil
	}
}

// seal keeps further commands out of b, and begins its round.
func (p *pipeline[R]) seal(b *bundle[R], now time.Time) {
	if b.sealed.IsZero() {
		b.sealed = now
	}
	if p.open == b {
		p.open = nil
		p.endLinger()
	}
}

// complete makes room for the next bundle. It does nothing if b is not in flight.
func (p *pipeline[R]) complete(b *bundle[R], now time.Time) {
	if !b.inFlight {
		return
	}
	b.inFlight = false
	p.inFlight--
	p.lastEnd, p.lastRound = now, now.Sub(b.sealed)
	p.expected = p.commands * 3 / 4
	p.commands -= len(b.proposals)
	p.dispatchQueued()
}
