package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// DefaultTTL is used where a TTL is 0.
const DefaultTTL = 15 * time.Second

// cleanupTimeout limits the removal of a key that a failed call has created.
const cleanupTimeout = 20 * time.Second

var (
	// ErrLost says that the key of a lease is gone, or could not be renewed in time.
	ErrLost = errors.New("the lease is lost")
	// ErrReleased says that the holder has ended the lease.
	ErrReleased = errors.New("the lease is released")

	errNotRenewed = fmt.Errorf("%w: it was not renewed in time", ErrLost)
	errRemoved    = fmt.Errorf("%w: its key has expired or was removed", ErrLost)
)

// Lease is a key with a TTL that is renewed four times per TTL until
// [Lease.Release]. Its methods are safe for concurrent use.
//
// It counts as lost 80 % of the TTL after the last successful renewal was sent.
// The key cannot expire before the whole TTL, so the rest is time to stop working.
type Lease struct {
	entry
	token   uint64
	renewed atomic.Pointer[time.Time] // when the last successful write was sent

	ctx     context.Context
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
}

// entry describes the key of a lease. In create, each pair of key and value is used for
// one attempt only, so that a delayed write cannot recreate a lease that has ended.
type entry struct {
	client     *client.Client
	key, value string
	ttl        time.Duration
}

// create makes one attempt to create the key, and starts renewing it.
func (e entry) create(ctx context.Context) (*Lease, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if e.ttl = cmp.Or(e.ttl, DefaultTTL); e.ttl < time.Second {
		return nil, fmt.Errorf("a TTL of %s is too short; the least is 1s", e.ttl)
	}
	opts := &client.SetOptions{TTL: e.ttl, PrevExist: new(false)}
	// A cancelled write could be applied after the delete that cleans up, and
	// block others for its TTL. So it is awaited; the client's Timeout limits it.
	sent := time.Now()
	r, err := e.client.Set(context.WithoutCancel(ctx), e.key, e.value, opts)
	if err != nil && !errors.Is(err, client.ErrOutcomeUnknown) {
		return nil, err
	}
	if err = cmp.Or(ctx.Err(), err); err != nil {
		e.cleanUp(ctx)
		return nil, err
	}
	l := &Lease{entry: e, token: r.Node.CreatedIndex}
	l.renewed.Store(&sent)
	l.ctx, l.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	l.running.Go(func() { l.cancel(l.keepAlive()) })
	l.running.Go(l.watchRemoval)
	return l, nil
}

// refresh restarts the TTL, if the key still has its value.
func (e entry) refresh(ctx context.Context) error {
	_, err := e.client.Set(ctx, e.key, "", &client.SetOptions{TTL: e.ttl, Refresh: true, PrevExist: new(true), PrevValue: e.value})
	return err
}

// remove deletes the key, if it still has its value.
func (e entry) remove(ctx context.Context) error {
	_, err := retry(ctx, func() (*client.Response, error) {
		return e.client.Delete(ctx, e.key, &client.DeleteOptions{PrevValue: e.value})
	})
	if isGone(err) {
		return nil
	}
	return err
}

// cleanUp removes the key even if ctx has ended. If that fails, the TTL does it.
func (e entry) cleanUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(e.ttl, cleanupTimeout))
	defer cancel()
	_ = e.remove(ctx)
}

// keepAlive renews the key, and returns why it has stopped.
func (l *Lease) keepAlive() error {
	interval := l.ttl / 4
	for {
		sleep(l.ctx, max(minBackoff, interval-time.Since(*l.renewed.Load())))
		if err := l.Err(); err != nil {
			return err
		}
		// One attempt is short, so that a member that hangs leaves time for another.
		sent := time.Now()
		ctx, cancel := context.WithTimeout(l.ctx, min(interval, l.remaining()))
		err := l.refresh(ctx)
		cancel()
		switch {
		case err == nil:
			l.renewed.Store(&sent)
		case isGone(err):
			return errRemoved
		case client.IsTemporary(err), errors.Is(err, context.DeadlineExceeded):
			sleep(l.ctx, min(interval/8, maxBackoff, l.remaining()))
		default:
			return fmt.Errorf("%w: %w", ErrLost, err)
		}
	}
}

// watchRemoval ends the lease as soon as its key is removed. If the watch
// fails, the next renewal notices the removal.
func (l *Lease) watchRemoval() {
	for r, err := range l.client.Watch(l.ctx, l.key, &client.WatchOptions{Since: l.token + 1, Snapshot: true}) {
		if err == nil && (r.Node == nil || r.IsRemoval()) {
			l.cancel(errRemoved)
		}
	}
}

func (l *Lease) remaining() time.Duration { return time.Until(l.Deadline()) }

// Deadline returns when the lease counts as lost unless it is renewed before.
// Pass it to whatever must stop the work while this process is paused.
func (l *Lease) Deadline() time.Time { return l.renewed.Load().Add(l.ttl - l.ttl/5) }

// Key returns the key of the lease.
func (l *Lease) Key() string { return l.key }

// Token returns the fencing token: every later holder of the same lock,
// leadership or job has a higher one. Send it with each action; the resource
// rejects a token below the highest it has seen. For several holders at once, see [Semaphore].
func (l *Lease) Token() uint64 { return l.token }

// Guard returns a check that makes a [client.Client.Batch] fail unless the
// lease is still held when the batch is applied.
func (l *Lease) Guard() client.Op {
	return client.Op{Op: client.OpCheck, Key: l.key, PrevValue: new(l.value)}
}

// Context returns a context that ends with the lease. It is independent of the
// context of the call that returned the lease.
func (l *Lease) Context() context.Context { return l.ctx }

// Err returns nil while the lease is held, and then an error that matches
// [ErrLost] or [ErrReleased]. It reads the clock, so it is right at once after a pause.
func (l *Lease) Err() error {
	if l.remaining() <= 0 {
		l.cancel(errNotRenewed)
	}
	return context.Cause(l.ctx)
}

// Release ends the lease and removes its key. It may be called again, and after
// a loss. If it fails, for example because ctx has ended, the key expires by its TTL.
func (l *Lease) Release(ctx context.Context) error {
	l.Detach()
	return l.remove(ctx)
}

// Detach stops renewing the key and leaves it to expire.
func (l *Lease) Detach() {
	l.cancel(ErrReleased)
	l.running.Wait()
}

// abort releases a lease that is not handed to the caller.
func (l *Lease) abort(ctx context.Context) {
	l.Detach()
	l.cleanUp(ctx)
}

// while calls f with a context that also ends with the lease. It returns the
// error of ctx, of the lease or of f, in that order.
func (l *Lease) while(ctx context.Context, f func(context.Context) error) error {
	held, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	err := f(held)
	return cmp.Or(ctx.Err(), l.Err(), err)
}
