package proposal

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// firstResend is how long a bundle waits for its result before it is sent again. The time doubles
// whenever it runs out. Sending again is necessary because a proposal that was forwarded to a
// leader that fails or steps down is lost without an error (docs/internals/libraries.md §0.10).
const firstResend = time.Second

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
	if b.attempts == 0 {
		p.seal(b)
		b.term, b.resendAfter = p.replica.Term(), firstWait(len(b.entry.bytes))
	}
	deadline := b.created.Add(p.replica.Timeout)
	for {
		until := time.Now().Add(b.resendAfter)
		if until.After(deadline) {
			until = deadline
		}
		err := p.attempt(ctx, b, until)
		if !errors.Is(err, replica.ErrRetry) {
			return err
		}
		b.request = nil
		now := time.Now()
		if !now.Before(deadline) {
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

// seal keeps further commands out of b. It first lingers if many writers are expected, and yields
// the processor, so that goroutines that are about to propose can still join. Neither delays a
// single writer.
func (p *Proposer[C, R]) seal(b *bundle[R]) {
	p.mu.Lock()
	gathered, limit := p.bundles.linger(b, time.Now())
	p.mu.Unlock()
	if gathered != nil {
		timer := time.NewTimer(limit)
		select {
		case <-gathered:
		case <-timer.C:
		}
		timer.Stop()
	}
	runtime.Gosched()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bundles.seal(b, time.Now())
}

// attempt proposes b, or takes over the attempt of the previous driver, and waits for the result.
// It returns replica.ErrRetry when raft drops b, when another leader is known, or at the time until.
func (p *Proposer[C, R]) attempt(ctx context.Context, b *bundle[R], until time.Time) error {
	r := p.replica
	leader, _, changed := r.Leader()
	var applied <-chan struct{} // closed if an earlier attempt succeeds after all
	if b.attempts > 0 {
		applied = b.proposals[0].done
	}
	if b.request == nil {
		switch request, err := r.Submit(b.entry.bytes); {
		case err == nil:
			b.attempts++
			b.request = request
		case replica.IsDropped(err):
			return r.Backoff(ctx, applied, changed)
		case replica.IsStopped(err):
			return replica.ErrStopped
		default:
			return fmt.Errorf("cluster: propose: %w", err)
		}
	}
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	results := b.request.ResultC()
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
		case <-timer.C:
			return replica.ErrRetry
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-r.Stopped:
			return replica.ErrStopped
		}
	}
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
	p.bundles.seal(b, now)
	b.entry.release()
	b.entry = nil
	for _, prop := range b.proposals {
		if p.pending[prop.seq] == prop {
			prop.err = err
			p.failed++
			p.answerLocked(prop)
		}
	}
	p.bundles.complete(b, now)
}
