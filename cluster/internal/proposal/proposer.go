// Package proposal takes store commands through the raft log of a key group and returns their results.
//
// A [Proposer] numbers each command, packs concurrent commands into one log entry (a bundle), and
// sends that entry again until it is applied or times out. The store recognises a repeated command
// by its number and executes it once. The state machine decodes entries with [DecodeEntry] and
// passes the results to [Proposer.Complete].
//
// A bundle only saves raft some work; its commands are independent. It is unrelated to the atomic
// batch of the API (store.OpBatch), which is a single command.
package proposal

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
)

// maxPending limits the proposals that wait for a result. Dragonboat refuses more than 2,048
// between two of its steps (docs/internals/libraries.md §2.3).
const maxPending = 1024

// Proposer proposes this member's commands to one key group. It is safe for concurrent use.
type Proposer struct {
	replica   *replica.Replica
	bootCount uint64
	latency   prometheus.Observer
	slots     chan struct{} // semaphore of size maxPending
	throttle  throttle

	// The apply goroutine takes mu, so nothing may block under it. No other lock is taken under it.
	mu      sync.Mutex
	next    uint64               // number of the next proposal
	oldest  uint64               // Invariant: no proposal below it is pending.
	pending map[uint64]*proposal // by number
	failed  uint64               // count of proposals that ended without a result
	bundles pipeline
	scratch []byte // buffer for encoding a command
}

// Result is the outcome of an applied command.
type Result struct {
	store.Result
	RaftIndex uint64 // the replica has applied its log up to here
}

// proposal is a command whose caller waits for the result.
type proposal struct {
	seq    uint64
	bundle *bundle
	done   chan struct{} // closed when result or err is set
	result Result
	err    error
}

// New returns the Proposer for a replica and its store. bootCount is the number of times this
// member has started (store.Command.Boot). latency receives the lifetime of each bundle in seconds.
func New(r *replica.Replica, st *store.Store, bootCount uint64, latency prometheus.Observer) *Proposer {
	return &Proposer{
		replica:   r,
		bootCount: bootCount,
		latency:   latency,
		slots:     make(chan struct{}, maxPending),
		throttle:  newThrottle(st, r.Timeout, r.Stopped),
		next:      1,
		oldest:    1,
		pending:   make(map[uint64]*proposal),
	}
}

// Do proposes cmd and waits until this member has applied it. It sets the Origin, Boot, Seq and
// Settled of cmd. A refusal by the store is part of the Result, not an error.
//
// The replica's Timeout applies separately to the throttle for large commands, to the wait for a
// slot, and to the proposal itself. After an error, such as replica.ErrTimeout or the cause of
// ctx, the command may still be applied.
func (p *Proposer) Do(ctx context.Context, cmd *store.Command) (*Result, error) {
	release, err := p.throttle.acquire(ctx, cmd)
	if err != nil {
		return nil, err
	}
	if err := p.acquireSlot(ctx); err != nil {
		release()
		return nil, err
	}
	defer func() { <-p.slots }()
	prop, first := p.enqueue(cmd)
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

// acquireSlot waits until fewer than maxPending proposals are pending.
func (p *Proposer) acquireSlot(ctx context.Context) error {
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
// caller must drive the bundle.
func (p *Proposer) enqueue(cmd *store.Command) (prop *proposal, first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	prop = &proposal{seq: p.next, done: make(chan struct{})}
	p.next++
	p.pending[prop.seq] = prop
	for p.pending[p.oldest] == nil {
		p.oldest++
	}
	cmd.Origin, cmd.Boot, cmd.Seq, cmd.Settled = p.replica.Self, p.bootCount, prop.seq, p.oldest-1

	// A leader of e413b1c drops an entry with an Old command, which must not take others with it.
	if commandBytes(cmd) < largeCommand && !cmd.Old {
		prop.bundle = p.bundles.current(time.Now())
	} else {
		prop.bundle = newBundle(time.Now()) // limited by the throttle, not by the pipeline
	}
	b := prop.bundle
	b.entry, p.scratch = appendCommand(b.entry, p.scratch, cmd)
	if cap(p.scratch) > 2*largeCommand {
		p.scratch = nil // a buffer this large is rarely needed again
	}
	b.proposals = append(b.proposals, prop)
	b.unanswered++
	return prop, len(b.proposals) == 1
}

// abandon forgets a proposal whose caller has left. Later commands declare it settled, and from
// then on the store ignores it.
func (p *Proposer) abandon(prop *proposal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.pending, prop.seq)
}

// Complete delivers results[i] to the caller of Do that waits for commands[i]. It ignores commands
// of other members and of earlier starts. raftIndex is the last entry that was applied.
func (p *Proposer) Complete(commands []store.Command, results []store.Result, raftIndex uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range commands {
		if commands[i].Origin != p.replica.Self || commands[i].Boot != p.bootCount {
			continue
		}
		prop := p.pending[commands[i].Seq]
		if prop == nil {
			continue
		}
		prop.result = Result{results[i], raftIndex}
		p.answerLocked(prop)
		if b := prop.bundle; b.unanswered == 0 {
			p.bundles.complete(b)
		}
	}
}

// answerLocked wakes the caller of Do.
func (p *Proposer) answerLocked(prop *proposal) {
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
func (p *Proposer) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Stats{Proposed: p.next - 1, Failed: p.failed, Pending: len(p.pending)}
}
