package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lni/dragonboat/v4"

	"github.com/witan-kv/witan/store"
)

// proposal is a command somebody waits for.
type proposal struct {
	seq       uint64
	batch     *batch
	done      chan struct{} // closed when what follows is set
	result    store.Result
	raftIndex uint64
	err       error // why there is no result
}

// resendAfter is when a batch without an answer is sent again. It doubles
// each time. The store does a repeated proposal once, so this is safe, and it
// is needed: a proposal forwarded to a leader that died, or was just stepping
// down, vanishes without a word (engine §0.10).
const resendAfter = time.Second

// begin numbers a command, so that its result finds the way back and a repeat
// is recognised, and puts it into a batch. The batch is returned if the caller
// is to carry it.
func (g *group) begin(cmd *store.Command) (*proposal, *batch) {
	g.mu.Lock()
	defer g.mu.Unlock()
	p := &proposal{seq: g.next, done: make(chan struct{})}
	g.next++
	g.pending[p.seq] = p
	for g.pending[g.oldest] == nil {
		g.oldest++
	}
	cmd.Origin, cmd.Boot, cmd.Seq, cmd.Settled = g.self, g.boot, p.seq, g.oldest-1
	var carry *batch
	if commandBytes(cmd) < largeCommand {
		p.batch, carry = g.batchLocked()
	} else {
		carry = &batch{began: time.Now(), resend: resendAfter}
		p.batch = carry
	}
	b := p.batch
	b.entry, g.scratch = appendCommand(b.entry, g.scratch, cmd)
	if cap(g.scratch) > 2*largeCommand {
		g.scratch = nil // a large one is rare
	}
	b.proposals = append(b.proposals, p)
	b.open++
	return p, carry
}

// abandon says that nobody waits for p any more. Should its batch be sent
// again, the store takes it for done.
func (g *group) abandon(p *proposal) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.pending, p.seq)
}

// finish gives the proposals of this process among the commands their results.
// The apply goroutine calls it after the watchers have been told.
func (g *group) finish(commands []store.Command, results []store.Result, raftIndex uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range commands {
		if commands[i].Origin != g.self || commands[i].Boot != g.boot {
			continue
		}
		p := g.pending[commands[i].Seq]
		if p == nil {
			continue
		}
		p.result, p.raftIndex = results[i], raftIndex
		g.answerLocked(p)
		if b := p.batch; b.open == 0 {
			g.landLocked(b)
		}
	}
}

// answerLocked wakes whoever waits for p.
func (g *group) answerLocked(p *proposal) {
	delete(g.pending, p.seq)
	close(p.done)
	p.batch.open--
}

// end takes a batch that is carried no further off the group. The proposals
// that have no answer get err for one.
func (g *group) end(b *batch, err error) {
	defer b.release()
	g.latency.proposal.Observe(time.Since(b.began).Seconds())
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closeLocked(b)
	for _, p := range b.proposals {
		if g.pending[p.seq] == p {
			p.err = err
			g.failed++
			g.answerLocked(p)
		}
	}
	g.landLocked(b)
}

// do proposes a command and waits until it is applied here, at most g.timeout
// from when it may go: before that it may have to wait as long for its turn.
func (g *group) do(ctx context.Context, cmd *store.Command) (*proposal, error) {
	release, err := g.takeTurn(ctx, cmd)
	if err != nil {
		return nil, err
	}
	if err := g.takeSlot(ctx); err != nil {
		release()
		return nil, err
	}
	defer func() { <-g.slots }()
	p, b := g.begin(cmd)
	if b != nil {
		b.release = release
		g.carry(ctx, b)
	}
	select {
	case <-p.done:
		return p, p.err
	default:
	}
	select {
	case <-p.done:
		return p, p.err
	case <-ctx.Done():
		g.abandon(p)
		return nil, context.Cause(ctx)
	}
}

// carry sends a batch until all its proposals have an answer. When ctx ends
// before that, and with it the interest in the first of them, somebody else
// goes on for the others.
func (g *group) carry(ctx context.Context, b *batch) {
	err := g.send(ctx, b)
	if err != nil && ctx.Err() != nil {
		go g.carry(context.WithoutCancel(ctx), b)
		return
	}
	g.end(b, err)
}

// send is carry without its end.
func (g *group) send(ctx context.Context, b *batch) error {
	if err := g.awaitTurn(ctx, b); err != nil {
		return err
	}
	if b.tries == 0 {
		g.seal(b)
		_, b.term, _ = g.lead.now()
	}
	deadline := b.began.Add(g.timeout)
	for {
		until := time.Now().Add(b.resend)
		if until.After(deadline) {
			until = deadline
		}
		err := g.attempt(ctx, b, until)
		if !errors.Is(err, errAgain) {
			return err
		}
		b.request = nil
		now := time.Now()
		if !now.Before(deadline) {
			return g.timedOut(b.term)
		}
		if !now.Before(until) {
			b.resend *= 2
		}
	}
}

// timedOut returns the error of a request that began in the given term and got
// no answer.
func (g *group) timedOut(term uint64) error {
	if leader, now, _ := g.lead.now(); leader == 0 || now != term {
		return ErrTimeoutLeader
	}
	return ErrTimeout
}

// takeSlot waits until one proposal more may be outstanding.
func (g *group) takeSlot(ctx context.Context) error {
	select {
	case g.slots <- struct{}{}:
		return nil
	default:
	}
	timer := time.NewTimer(g.timeout)
	defer timer.Stop()
	select {
	case g.slots <- struct{}{}:
		return nil
	case <-timer.C:
		return ErrTimeout
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-g.stopped:
		return ErrStopped
	}
}

// errAgain says that a batch did not get an answer and is to be sent again.
var errAgain = errors.New("cluster: propose again")

// attempt proposes once, unless a try is on its way. It returns errAgain as
// soon as sending again may help: the batch was dropped, another leader is
// known, or until has come.
func (g *group) attempt(ctx context.Context, b *batch, until time.Time) error {
	leader, _, changed := g.lead.now()
	// At the first try the result says that all is done. Later, an earlier try may be.
	var done <-chan struct{}
	if b.tries > 0 {
		done = b.proposals[0].done
	}
	if b.request == nil {
		request, err := g.nh.Propose(g.session, b.entry, g.timeout)
		if err != nil {
			return g.refused(ctx, done, err, changed)
		}
		b.tries++
		b.request = request
	}
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	result := b.request.ResultC()
	for {
		select {
		case <-done:
			return nil
		case r := <-result:
			b.request.Release()
			b.request = nil
			return g.unanswered(ctx, done, r, changed)
		case <-changed:
			var now uint64
			if now, _, changed = g.lead.now(); now != 0 && now != leader {
				return errAgain
			}
		case <-timer.C:
			return errAgain
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-g.stopped:
			return ErrStopped
		}
	}
}

// isDropped reports whether Dragonboat did not take a request. It may do so in a moment.
func isDropped(err error) bool {
	return isAny(err, dragonboat.ErrSystemBusy, dragonboat.ErrShardNotReady)
}

// isStopped reports whether there is no replica to take a request any more.
func isStopped(err error) bool {
	return isAny(err, dragonboat.ErrClosed, dragonboat.ErrShardClosed, dragonboat.ErrShardNotFound)
}

// refused turns an error of Propose into what is to be done next. What it
// lets repeat certainly never entered the log (engine §2.3).
func (g *group) refused(ctx context.Context, done <-chan struct{}, err error, changed <-chan struct{}) error {
	switch {
	case isDropped(err):
		return g.pause(ctx, done, changed)
	case isStopped(err):
		return ErrStopped
	default:
		return fmt.Errorf("cluster: propose: %w", err)
	}
}

// unanswered turns Dragonboat's verdict on a proposal into what is to be done
// next; nil if the proposal was applied.
func (g *group) unanswered(ctx context.Context, done <-chan struct{}, r dragonboat.RequestResult, changed <-chan struct{}) error {
	switch {
	case r.Completed():
		return nil
	case r.Dropped():
		return g.pause(ctx, done, changed)
	case r.Timeout():
		return errAgain
	default: // terminated, aborted
		return ErrStopped
	}
}

const dropPause = 20 * time.Millisecond

// pause waits a moment, or for another leader, before what was dropped goes
// again: then it returns errAgain, or nil if done was closed meanwhile.
func (g *raftGroup) pause(ctx context.Context, done, changed <-chan struct{}) error {
	timer := time.NewTimer(dropPause)
	defer timer.Stop()
	select {
	case <-done:
		return nil
	case <-timer.C:
	case <-changed:
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-g.stopped:
		return ErrStopped
	}
	return errAgain
}
