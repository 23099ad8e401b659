// Package proposal takes commands through the raft log of a group and returns their results.
//
// A [Proposer] numbers each command, packs concurrent commands into one log entry (a bundle), and
// sends that entry again until it is applied or times out. The store recognises a repeated command
// by its number and executes it once. The state machine decodes entries with [DecodeEntry] and
// passes the results to [Proposer.Complete]. Of a command this package knows only the envelope and
// what its [Codec] says.
//
// A bundle only saves raft some work; its commands are independent. It is unrelated to the atomic
// batch of the API (store.OpBatch), which is a single command.
package proposal

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster/internal/groupclock"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/reauth"
	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/store/envelope"
)

// maxPending limits the proposals that wait for a result, renewals apart. Dragonboat rejects more than 2,048
// between two of its steps (docs/internals/libraries.md §2.3).
const maxPending = 1024

// Proposer proposes this member's commands C to one group, and returns their results R. It is safe
// for concurrent use.
type Proposer[C, R any] struct {
	codec     Codec[C]
	renewals  Renewals[C, R]
	auth      Auth
	clock     *groupclock.Clock
	replica   *replica.Replica
	bootCount uint64
	latency   prometheus.Observer
	slots     chan struct{} // semaphore of size maxPending
	throttle  throttle
	mayMerge  func() bool
	merger    merger

	// The apply goroutine takes mu, so nothing may block under it. No other lock is taken under it.
	mu       sync.Mutex
	next     uint64                  // number of the next proposal
	oldest   uint64                  // Invariant: no caller waits for a proposal below it.
	pending  map[uint64]*proposal[R] // by number
	failed   uint64                  // count of proposals that ended without a result
	progress time.Time               // when a proposal last got its result
	lagging  map[uint64]time.Time    // when other members were last overdue; see postOverdue

	// Renewals have a pipeline of their own, so that they never queue behind other writes. Those that have waited
	// for a beat have a third, because they are held (merge.go).
	writing, renewing, periodic pipeline[R]
}

// renews reports whether the commands of b are renewals.
func (p *Proposer[C, R]) renews(b *bundle[R]) bool {
	return b.lane == &p.renewing || b.lane == &p.periodic
}

// Result is the outcome of an applied command.
type Result[R any] struct {
	Outcome   R      // what the state machine has returned
	RaftIndex uint64 // the replica has applied its log up to here
	// FromLeader means that the leader's replica has applied the command, and this member's may not have.
	FromLeader bool
}

// proposal is a command whose caller waits for the result.
type proposal[R any] struct {
	seq    uint64
	bundle *bundle[R]
	done   chan struct{} // closed when result or err is set
	result Result[R]
	err    error

	permit    reauth.Check // may be nil
	abandoned bool         // its caller has left; guarded by Proposer.mu
}

// Config is the argument of New.
type Config[C, R any] struct {
	Replica   *replica.Replica
	Codec     Codec[C]
	Renewals  Renewals[C, R] // nil if no command is a renewal
	MayMerge  func() bool    // reports whether all members know postPeriodic
	Store     Backlog
	Clock     *groupclock.Clock
	Auth      Auth                // needed if a command has a reauth.Check
	BootCount uint64              // the number of times this member has started (envelope.ID.Boot)
	Latency   prometheus.Observer // receives the lifetime of each bundle in seconds
}

// New returns the Proposer for a replica and its store.
func New[C, R any](c Config[C, R]) *Proposer[C, R] {
	r := c.Replica
	return &Proposer[C, R]{
		codec:     c.Codec,
		renewals:  c.Renewals,
		mayMerge:  c.MayMerge,
		auth:      c.Auth,
		clock:     c.Clock,
		replica:   r,
		bootCount: c.BootCount,
		latency:   c.Latency,
		slots:     make(chan struct{}, maxPending),
		throttle:  newThrottle(c.Store, r.Timeout, r.Stopped),
		next:      1,
		oldest:    1,
		pending:   make(map[uint64]*proposal[R]),
		lagging:   make(map[uint64]time.Time),
	}
}

// Do proposes cmd and waits until this member has applied it, or for a renewal until the leader has. A
// rejection by the store is part of the Result, not an error. Each attempt asks the reauth.Check of ctx.
//
// The replica's Timeout applies separately to the throttle for large commands, to the wait for a
// slot, and to the proposal itself. Waiting in a queue that moves does not count. After an error, such
// as replica.ErrTimeout or the cause of ctx, the command may still be applied.
func (p *Proposer[C, R]) Do(ctx context.Context, cmd C) (*Result[R], error) {
	size := p.codec.Cost(cmd)
	lane, release := &p.renewing, releaseNothing
	if p.renewals == nil || !p.renewals.Renews(cmd) {
		var err error
		if release, err = p.awaitTurn(ctx, size); err != nil {
			return nil, err
		}
		defer func() { <-p.slots }()
		if lane = &p.writing; size >= LargeCommand {
			lane = nil
		}
	} else if beat.IsShared(ctx) {
		lane = &p.periodic
	}
	prop, first := p.enqueue(&cmd, size, lane, reauth.Of(ctx))
	if first {
		prop.bundle.release = release
		p.drive(ctx, prop.bundle)
	}
	select {
	case <-prop.done: // a result has priority over a cancelled ctx
		return &prop.result, prop.err
	default:
	}
	select {
	case <-prop.done:
		return &prop.result, prop.err
	case <-ctx.Done():
		p.abandon(prop)
		return nil, context.Cause(ctx)
	}
}

// Tick is Do for a command that only raises the group's frontier to floor, if it is lower.
func (p *Proposer[C, R]) Tick(ctx context.Context, floor uint64) error {
	_, err := p.Do(ctx, p.codec.Bare(envelope.Envelope{Floor: floor}))
	return err
}

// Submit hands raft a command without an operation or a number. It neither waits nor sends again.
func (p *Proposer[C, R]) Submit(e envelope.Envelope) error {
	_, err := p.replica.Submit(p.bareEntry(e))
	return err
}

func (p *Proposer[C, R]) bareEntry(e envelope.Envelope) []byte {
	cmd := p.codec.Bare(e)
	return appendCommand(p.codec, nil, &cmd, envelope.ID{}, 0)
}

// awaitTurn passes the throttle and takes a slot. It times out only if the group has stopped moving.
func (p *Proposer[C, R]) awaitTurn(ctx context.Context, size int) (release func(), err error) {
	for {
		if release, err = p.throttle.acquire(ctx, size); err == nil {
			if err = p.acquireSlot(ctx); err == nil {
				return release, nil
			}
			release()
		}
		p.mu.Lock()
		moves := time.Since(p.progress) < p.replica.Timeout/2
		p.mu.Unlock()
		if !moves || !errors.Is(err, replica.ErrTimeout) {
			return nil, err
		}
	}
}

// acquireSlot waits until fewer than maxPending proposals are pending.
func (p *Proposer[C, R]) acquireSlot(ctx context.Context) error {
	select {
	case p.slots <- struct{}{}: // the usual case needs no timer
		return nil
	default:
	}
	timer := time.NewTimer(p.replica.Timeout)
	defer timer.Stop()
	select {
	case p.slots <- struct{}{}:
		return nil
	case <-timer.C:
		return replica.ErrTimeout
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-p.replica.Stopped:
		return replica.ErrStopped
	}
}

// enqueue numbers cmd and adds it to a bundle. If it is the first command of that bundle, the
// caller must drive the bundle. Without a lane the command goes alone.
func (p *Proposer[C, R]) enqueue(cmd *C, size int, lane *pipeline[R], check reauth.Check) (prop *proposal[R], first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	prop = &proposal[R]{seq: p.next, done: make(chan struct{}), permit: check}
	p.next++
	p.pending[prop.seq] = prop
	for p.pending[p.oldest] == nil || p.pending[p.oldest].abandoned {
		p.oldest++
	}
	id := envelope.ID{Origin: p.replica.Self, Boot: p.bootCount, Seq: prop.seq, Settled: p.oldest - 1}

	if lane == nil {
		prop.bundle = newBundle[R](time.Now()) // limited by the throttle, not by the pipeline
	} else {
		prop.bundle = lane.current(time.Now())
	}
	b := prop.bundle
	b.entry.bytes = appendCommand(p.codec, b.entry.bytes, cmd, id, size)
	b.proposals = append(b.proposals, prop)
	b.unanswered++
	return prop, len(b.proposals) == 1
}

// abandon marks a proposal whose caller has left. It is not sent again. Later commands declare it
// settled, and from then on the store ignores it.
func (p *Proposer[C, R]) abandon(prop *proposal[R]) {
	p.mu.Lock()
	defer p.mu.Unlock()
	prop.abandoned = true
}

// Complete delivers results[i] to the caller of Do that waits for commands[i]. It ignores commands
// of other members and of earlier starts. raftIndex is the last entry that was applied.
func (p *Proposer[C, R]) Complete(commands []C, results []R, raftIndex uint64) {
	p.mu.Lock()
	for i := range commands {
		e, _ := p.codec.Envelope(&commands[i])
		if e.Origin != p.replica.Self || e.Boot != p.bootCount {
			continue
		}
		if prop := p.pending[e.Seq]; prop != nil {
			p.completeLocked(prop, Result[R]{Outcome: results[i], RaftIndex: raftIndex})
		}
	}
	anyLags := len(p.lagging) > 0
	p.mu.Unlock()
	if anyLags {
		p.report(commands, results, raftIndex)
	}
}

// completeLocked gives a pending proposal its result.
func (p *Proposer[C, R]) completeLocked(prop *proposal[R], result Result[R]) {
	prop.result = result
	p.respondLocked(prop)
	if b := prop.bundle; b.unanswered == 0 {
		if p.progress = time.Now(); b.lane != nil {
			b.lane.complete(b, p.progress)
		}
	}
}

// failLocked ends a proposal with err, if it is still pending.
func (p *Proposer[C, R]) failLocked(prop *proposal[R], err error) {
	if p.pending[prop.seq] != prop {
		return
	}
	if prop.err = err; !prop.abandoned {
		p.failed++
	}
	p.respondLocked(prop)
}

// respondLocked wakes the caller of Do.
func (p *Proposer[C, R]) respondLocked(prop *proposal[R]) {
	delete(p.pending, prop.seq)
	close(prop.done)
	prop.bundle.unanswered--
}

// Stats counts the proposals since the member started.
type Stats struct {
	Proposed uint64
	Failed   uint64 // timed out or stopped
	Pending  int    // waiting for a result now
}

// Stats returns the current counts.
func (p *Proposer[C, R]) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Stats{Proposed: p.next - 1, Failed: p.failed, Pending: len(p.pending)}
}
