package proposal

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/lni/dragonboat/v4"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store/envelope"
)

// firstResend is how long a bundle waits for its result before it is sent again. The time doubles
// whenever it runs out. Sending again is necessary because a proposal that was forwarded to a
// leader that fails or steps down is lost without an error (docs/internals/libraries.md §0.10).
const firstResend = time.Second

// firstRenewalResend replaces firstResend for a follower's renewals. Their second attempt asks the leader
// for the outcome, in case this member's disk is the reason for the delay.
const firstRenewalResend = 250 * time.Millisecond

// resendBytesPerSecond lengthens that wait for a large entry. Such an entry is late more often than
// lost, and each copy is sent and synced in full, which delays the first one further.
const resendBytesPerSecond = 2 << 20

// firstWait returns how long an entry of so many bytes waits before it is first sent again.
func firstWait(bytes int) time.Duration {
	return firstResend + time.Duration(bytes)*time.Second/resendBytesPerSecond
}

// drive sends b until all its proposals have a result or an error. ctx belongs to the first
// proposal only: if it ends, drive returns and a new goroutine continues for the others.
func (p *Proposer[C, R]) drive(ctx context.Context, b *bundle[R]) {
	err := p.send(ctx, b)
	if err != nil && ctx.Err() != nil {
		go p.drive(context.WithoutCancel(ctx), b)
		return
	}
	p.finish(b, err)
}

// send waits until b is dispatched, and then makes attempts until b is applied or times out.
func (p *Proposer[C, R]) send(ctx context.Context, b *bundle[R]) error {
	if err := p.awaitDispatch(ctx, b); err != nil {
		return err
	}
	if b.deadline.IsZero() {
		p.seal(b)
		b.term, b.resendAfter = p.replica.Term(), firstWait(len(b.entry.bytes))
		if p.renews(b) && !p.replica.IsLeader() {
			b.resendAfter = max(firstRenewalResend, p.replica.ElectionTimeout/4)
		}
	}
	for {
		until := time.Now().Add(b.resendAfter)
		if until.After(b.deadline) {
			until = b.deadline
		}
		err := p.attempt(ctx, b, until)
		if err != nil && !errors.Is(err, replica.ErrRetry) {
			return err
		}
		if b.request, b.posted = nil, false; !p.prune(b) {
			return nil
		}
		now := time.Now()
		if !now.Before(b.deadline) {
			return p.timeoutError(b)
		}
		if !now.Before(until) {
			b.resendAfter *= 2
		}
	}
}

func (p *Proposer[C, R]) awaitDispatch(ctx context.Context, b *bundle[R]) error {
	if b.ready == nil {
		return nil
	}
	select {
	case <-b.ready:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-p.replica.Stopped:
		return replica.ErrStopped
	}
}

// seal keeps further commands out of b, and sets its deadline. It first lingers if many writers are
// expected, and yields the processor, so that goroutines that are about to propose can still join.
// A single writer does neither: a yield wakes another thread.
func (p *Proposer[C, R]) seal(b *bundle[R]) {
	if b.lane == &p.periodic {
		time.Sleep(gatherTime - time.Since(b.created))
	}
	var gathered <-chan struct{}
	var limit time.Duration
	var contended bool
	if b.lane != nil {
		p.mu.Lock()
		gathered, limit = b.lane.linger(b, time.Now())
		contended = b.lane.expected > 0
		p.mu.Unlock()
	}
	if gathered != nil {
		timer := time.NewTimer(limit)
		select {
		case <-gathered:
		case <-timer.C:
		}
		timer.Stop()
	}
	if contended {
		runtime.Gosched()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if b.lane != nil {
		b.lane.seal(b, time.Now())
	}
	b.unsettled, b.deadline = b.proposals, b.created.Add(p.replica.Timeout)
	if p.progress.After(b.created) {
		b.deadline = p.progress.Add(p.replica.Timeout)
	}
}

// attempt proposes b, or takes over the attempt of the previous driver, and waits for the result.
// It returns replica.ErrRetry when raft drops b, when another leader is known, when a broken connection to the
// leader is back, or at the time until.
func (p *Proposer[C, R]) attempt(ctx context.Context, b *bundle[R], until time.Time) error {
	r := p.replica
	leader, _, changed := r.Leader()
	_, reconnected := r.Losses()
	if b.request == nil && !b.posted {
		permitted, err := p.checkPermits(ctx, b)
		if err != nil || !p.prune(b) {
			return err
		}
		if b.posted = leader != 0 && p.post(leader, b, permitted); !b.posted {
			b.request, err = p.submit(b.entry.bytes)
		}
		switch {
		case replica.IsDropped(err):
			return r.Backoff(ctx, b.unsettled[0].done, changed)
		case replica.IsStopped(err):
			return replica.ErrStopped
		case err != nil:
			return fmt.Errorf("cluster: propose: %w", err)
		}
		b.attempts++
	}
	var applied <-chan struct{} // nil while raft's result will say so, which lets the request be reused
	if b.posted || b.attempts > 1 {
		applied = b.unsettled[0].done
	}
	var results <-chan dragonboat.RequestResult
	if b.request != nil {
		results = b.request.ResultC()
	}
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	for {
		select {
		case <-applied:
			return nil
		case result := <-results:
			b.request.Release()
			b.request = nil
			return r.CheckResult(ctx, result, applied, changed)
		case <-changed:
			var current uint64
			if current, _, changed = r.Leader(); current != 0 && current != leader {
				return replica.ErrRetry
			}
		case <-reconnected:
			return replica.ErrRetry
		case <-timer.C:
			return replica.ErrRetry
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-r.Stopped:
			return replica.ErrStopped
		}
	}
}

// submit hands raft an entry of this or another member, with an advance in front if the group clock asks for it.
// It leaves entry unchanged, so that no advance is sent again.
func (p *Proposer[C, R]) submit(entry []byte) (request *dragonboat.RequestState, err error) {
	err = p.clock.Submit(func(advance envelope.Envelope) (err error) {
		if advance.Step > 0 {
			entry = append(p.bareEntry(advance), entry...)
		}
		request, err = p.replica.Submit(entry)
		return err
	})
	return request, err
}

// timeoutError distinguishes, as etcd does, whether the leader was lost since b was first sent.
func (p *Proposer[C, R]) timeoutError(b *bundle[R]) error {
	if leader, term, _ := p.replica.Leader(); leader == 0 || term != b.term {
		return replica.ErrTimeoutLeader
	}
	return replica.ErrTimeout
}

// finish removes b from the pipeline, and fails its pending proposals with err.
func (p *Proposer[C, R]) finish(b *bundle[R], err error) {
	defer b.release()
	now := time.Now()
	p.latency.Observe(now.Sub(b.created).Seconds())
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, prop := range b.proposals {
		p.failLocked(prop, err)
	}
	if b.lane != nil {
		b.lane.seal(b, now)
		b.lane.complete(b, now)
	}
	b.entry.release()
	b.entry = nil
}
