package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lni/dragonboat/v4"
	sm "github.com/lni/dragonboat/v4/statemachine"
)

const (
	// readAttempt and proposeAttempt limit one attempt. They are short because a request that was
	// forwarded to a failed leader never gets a response (docs/internals/libraries.md §2.4, docs/internals/libraries.md §0.10).
	// On a slow network, a read's attempts double and a proposal's follow the election timeout.
	readAttempt    = 500 * time.Millisecond
	proposeAttempt = 2 * time.Second
	// minAttemptTicks is the shortest attempt, in ticks.
	minAttemptTicks = 4
	// dropBackoff is the pause before a dropped request is sent again.
	dropBackoff = 20 * time.Millisecond
	// leaderlessBackoff replaces dropBackoff while there is no leader. A new leader ends the pause,
	// so more attempts would only take processor time from the election.
	leaderlessBackoff = 250 * time.Millisecond
)

// errAttemptTimeout is the ErrRetry of an attempt that used all its time.
var errAttemptTimeout = fmt.Errorf("%w: no result in time", ErrRetry)

// attemptTimeout returns d, or a few ticks if that is longer. Dragonboat counts timeouts in whole
// ticks and rejects less than one, and a tick grows with the heartbeat interval.
func (r *Replica) attemptTimeout(d time.Duration) time.Duration {
	return max(d, minAttemptTicks*r.Tick)
}

// ReadIndex waits until this replica has applied all entries that were committed at the time of
// the call (Raft §6.4). It writes nothing to the log. After r.Timeout it returns ErrTimeout.
func (r *Replica) ReadIndex(ctx context.Context) error {
	deadline := time.Now().Add(r.Timeout)
	for attempt := r.attemptTimeout(readAttempt); ; {
		err := r.readIndexOnce(ctx, min(attempt, time.Until(deadline)))
		if !errors.Is(err, ErrRetry) {
			return err
		}
		if !time.Now().Before(deadline) {
			return ErrTimeout
		}
		if errors.Is(err, errAttemptTimeout) {
			attempt *= 2
		}
	}
}

func (r *Replica) readIndexOnce(ctx context.Context, timeout time.Duration) error {
	_, _, changed := r.Leader()
	// INodeUser.ReadIndex would be slower: Dragonboat handles it only at the next tick.
	request, err := r.Host.ReadIndex(r.Shard, r.attemptTimeout(timeout))
	switch {
	case IsStopped(err):
		return ErrStopped
	case IsDropped(err):
		return r.Backoff(ctx, nil, changed)
	case err != nil:
		return fmt.Errorf("cluster: read: %w", err)
	}
	select {
	case result := <-request.ResultC():
		request.Release()
		return r.CheckResult(ctx, result, nil, changed)
	case <-changed: // the old leader may never respond
		return ErrRetry
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-r.Stopped:
		return ErrStopped
	}
}

// ReadIndexAll runs ReadIndex on all replicas concurrently. It returns the error of the first
// replica in the list that failed.
func ReadIndexAll(ctx context.Context, replicas []*Replica) error {
	errs := make([]error, len(replicas))
	var wg sync.WaitGroup
	for i, r := range replicas {
		wg.Go(func() { errs[i] = r.ReadIndex(ctx) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// Submit proposes an entry without waiting for it. The errors are Dragonboat's; see IsDropped
// and IsStopped.
func (r *Replica) Submit(entry []byte) (*dragonboat.RequestState, error) {
	return r.Host.Propose(r.session, entry, r.Timeout)
}

// ProposeOnce proposes an entry and returns the state machine's result. After ErrRetry the entry
// may still be applied, so the caller may repeat only an idempotent entry.
func (r *Replica) ProposeOnce(ctx context.Context, entry []byte) (sm.Result, error) {
	_, _, changed := r.Leader()
	attempt, cancel := context.WithTimeout(ctx, r.attemptTimeout(max(proposeAttempt, r.ElectionTimeout)))
	defer cancel()
	result, err := r.Host.SyncPropose(attempt, r.session, entry)
	noTimeLeft := errors.Is(err, dragonboat.ErrTimeoutTooSmall) || errors.Is(err, dragonboat.ErrInvalidDeadline)
	switch {
	case err == nil:
		return result, nil
	case errors.Is(err, dragonboat.ErrTimeout), errors.Is(err, dragonboat.ErrCanceled):
		return sm.Result{}, ErrRetry
	case IsDropped(err), noTimeLeft:
		return sm.Result{}, r.Backoff(ctx, nil, changed)
	case IsStopped(err):
		return sm.Result{}, ErrStopped
	}
	return sm.Result{}, fmt.Errorf("cluster: propose to the %s group: %w", r.Name(), err)
}

// CheckResult translates Dragonboat's result of a request into nil, ErrRetry or ErrStopped.
// For a dropped request it calls Backoff with done and leaderChanged.
func (r *Replica) CheckResult(ctx context.Context, result dragonboat.RequestResult, done, leaderChanged <-chan struct{}) error {
	switch {
	case result.Completed():
		return nil
	case result.Dropped():
		return r.Backoff(ctx, done, leaderChanged)
	case result.Timeout():
		return errAttemptTimeout
	default: // terminated or aborted
		return ErrStopped
	}
}

// Backoff waits a moment, or until leaderChanged is closed, and then returns ErrRetry. It returns
// nil if done, which may be nil, is closed first.
func (r *Replica) Backoff(ctx context.Context, done, leaderChanged <-chan struct{}) error {
	pause := dropBackoff
	if r.LeaderInfo().ID == 0 {
		pause = leaderlessBackoff
	}
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-done:
		return nil
	case <-timer.C:
	case <-leaderChanged:
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-r.Stopped:
		return ErrStopped
	}
	return ErrRetry
}

// IsDropped reports whether Dragonboat rejected a request for now. Such a request never entered
// the log, so it is safe to repeat (docs/internals/libraries.md §2.3).
func IsDropped(err error) bool {
	return errors.Is(err, dragonboat.ErrSystemBusy) || errors.Is(err, dragonboat.ErrShardNotReady)
}

// IsStopped reports whether Dragonboat rejected a request because the replica no longer runs.
func IsStopped(err error) bool {
	return errors.Is(err, dragonboat.ErrClosed) || errors.Is(err, dragonboat.ErrShardClosed) ||
		errors.Is(err, dragonboat.ErrShardNotFound)
}
