package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/pacer"
)

// Lease is an Entry that this process renews: a client until it releases it, and a member while the
// request waits. Its methods are safe for concurrent use.
//
// It counts as lost 80 % of the TTL after the last successful renewal was sent.
// The key cannot expire before the whole TTL, so the rest is time to stop working.
type Lease struct {
	Entry
	Token uint64 // the index at which the key was created

	renewed atomic.Pointer[time.Time] // when the last successful write was sent
	ctx     context.Context
	cancel  context.CancelCauseFunc
	started sync.Once
	running sync.WaitGroup
}

// create makes one attempt to create the key. If the request has done so before, it returns the record instead.
func (e Entry) create(ctx context.Context, dir string, o Once, note string) (*Lease, *record, error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	// A cancelled write could be applied after the delete that cleans up, and block others
	// for its TTL. So it is awaited; the time-out of a request limits it.
	sent := time.Now()
	nodes, earlier, err := e.doOnce(context.WithoutCancel(ctx), dir, o, note, Op{Kind: Create, Key: e.Key, Value: e.Value, TTL: e.TTL})
	if earlier != nil || err != nil && !e.cause(err).Unknown {
		return nil, earlier, err
	}
	if o.given() { // a repeat may have the key already, so only its record can tell whether to remove it
		if err != nil {
			return nil, nil, err
		}
	} else if err = cmp.Or(ctx.Err(), err); err != nil {
		e.CleanUp(ctx)
		return nil, nil, err
	}
	return e.lease(ctx, nodes[0].Created, sent), nil, nil
}

// lease returns the lease of a key whose last write was sent at a time. A client renews it from now on.
func (e Entry) lease(ctx context.Context, token uint64, sent time.Time) *Lease {
	l := &Lease{Entry: e, Token: token}
	l.renewed.Store(&sent)
	l.ctx, l.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	if !e.inMember() {
		l.keep(e.TTL, e.Refresh)
	}
	return l
}

// keep starts the renewals, unless they have started. Each call of renew makes the key last for ttl.
func (l *Lease) keep(ttl time.Duration, renew func(context.Context) (Node, error)) {
	l.started.Do(func() {
		l.running.Go(func() { l.cancel(l.keepAlive(ttl, renew)) })
		if l.AwaitRemoval != nil {
			l.running.Go(func() {
				if l.AwaitRemoval(l.ctx, l.Key, l.Token) {
					l.cancel(ErrRemoved)
				}
			})
		}
	})
}

// keepAlive renews the key, and returns why it has stopped.
func (l *Lease) keepAlive(ttl time.Duration, renew func(context.Context) (Node, error)) error {
	attempt := ttl / 4 // short, so that a member that hangs leaves time for another
	interval := attempt
	if l.inMember() && ttl >= 10*time.Second { // waiters can be thousands, and lose only their place
		interval = ttl / 2
	}
	var pace pacer.Pacer
	for {
		ctxtime.Sleep(l.ctx, max(minBackoff, interval-l.age()))
		if err := l.Err(); err != nil {
			return err
		}
		sent := time.Now()
		ctx, cancel := context.WithTimeout(l.ctx, min(attempt, l.remaining()))
		_, err := renew(ctx)
		cancel()
		switch {
		case err == nil:
			l.renewed.Store(&sent)
			pace.Succeeded()
		case errors.Is(err, ErrLost):
			return err
		case l.cause(err).Temporary, errors.Is(err, context.DeadlineExceeded):
			// A write whose outcome is unknown has tried only one member. A second renewal does no harm.
			ctxtime.Sleep(l.ctx, pace.Failed(l.cause(err).Unknown, min(attempt/8, MaxBackoff, l.remaining())))
		default:
			return fmt.Errorf("%w: %w", ErrLost, err)
		}
	}
}

func (l *Lease) age() time.Duration       { return time.Since(*l.renewed.Load()) }
func (l *Lease) remaining() time.Duration { return time.Until(l.Deadline()) }

// Deadline returns when the lease counts as lost unless it is renewed before.
func (l *Lease) Deadline() time.Time {
	patience := l.TTL - l.TTL/5
	if l.inMember() { // a waiter has no work to stop, and its key outlasts an election, during which TTLs stand still
		patience = max(patience, placeTTL)
	}
	return l.renewed.Load().Add(patience)
}

// Context returns a context that ends with the lease.
func (l *Lease) Context() context.Context { return l.ctx }

// Err returns nil while the lease is held, and then an error that matches ErrLost or ErrReleased.
// It reads the clock, so it is right at once after a pause.
func (l *Lease) Err() error {
	if l.remaining() <= 0 {
		l.cancel(errNotRenewed)
	}
	return context.Cause(l.ctx)
}

// Release ends the lease and removes its key, unless that is gone.
func (l *Lease) Release(ctx context.Context) error {
	l.Detach()
	if err := l.Remove(ctx); !errors.Is(err, ErrRemoved) {
		return err
	}
	return nil
}

// Detach stops renewing the key and leaves it to expire.
func (l *Lease) Detach() {
	l.cancel(ErrReleased)
	l.running.Wait()
}

// Abort releases a lease that is not handed to the caller, even if ctx has ended.
func (l *Lease) Abort(ctx context.Context) {
	l.Detach()
	l.own().CleanUp(ctx)
}

// own returns the entry for removing it without the caller's permissions.
func (l *Lease) own() Entry {
	e := l.Entry
	if e.Unchecked != nil {
		e.Keys = e.Unchecked
	}
	return e
}

// While calls f with a context that also ends with the lease. It returns the
// error of ctx, of the lease or of f, in that order.
func (l *Lease) While(ctx context.Context, f func(context.Context) error) error {
	held, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	err := f(held)
	return cmp.Or(ctx.Err(), l.Err(), err)
}
