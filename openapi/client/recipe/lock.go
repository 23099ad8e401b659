package recipe

import (
	"context"
	"crypto/rand"
	"errors"
	"path"
	"slices"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// ErrLocked says that somebody else holds a lock.
var ErrLocked = errors.New("the lock is held by somebody else")

// Lock is a fair, exclusive lock. It is not reentrant.
//
// Each contender has a lease in Dir, and the oldest holds the lock. The others
// each watch the one before them, so a release wakes one waiter. A holder that
// is paused for longer than TTL loses the lock; see [Lease.Token].
type Lock struct {
	Client *client.Client
	Dir    string
	TTL    time.Duration // how long a dead holder blocks the others
	Value  string        // optional: tells people who the contender is
}

// Acquire waits until it has the lock. The caller releases the lease.
func (k Lock) Acquire(ctx context.Context) (*Lease, error) { return k.acquire(ctx, true) }

// TryAcquire is like Acquire, but returns [ErrLocked] instead of waiting.
func (k Lock) TryAcquire(ctx context.Context) (*Lease, error) { return k.acquire(ctx, false) }

func (k Lock) acquire(ctx context.Context, wait bool) (*Lease, error) {
	for {
		lease, err := join(ctx, k.Client, k.Dir, k.TTL, k.Value)
		if err != nil {
			return nil, err
		}
		err = lease.while(ctx, func(ctx context.Context) error { return k.awaitOldest(ctx, lease.key, wait) })
		if err == nil {
			return lease, nil
		}
		lease.abort(ctx)
		if !errors.Is(err, ErrLost) { // a waiter that has lost its place takes a new one
			return nil, err
		}
	}
}

// awaitOldest returns nil when key is the oldest lease in the directory.
func (k Lock) awaitOldest(ctx context.Context, key string, wait bool) error {
	for {
		l, err := list(ctx, k.Client, k.Dir)
		if err != nil {
			return err
		}
		contenders := l.leases()
		i := slices.IndexFunc(contenders, func(n *client.Node) bool { return n.Key == key })
		switch {
		case i == 0:
			return nil
		case i < 0:
			return errRemoved
		case !wait:
			return ErrLocked
		}
		if err := k.Client.AwaitChange(ctx, contenders[i-1].Key, l.index); err != nil {
			return err
		}
	}
}

// join creates a lease with a random name in dir. Unlike an in-order key, it
// can be found and removed when the answer to its creation is lost.
func join(ctx context.Context, c *client.Client, dir string, ttl time.Duration, value string) (*Lease, error) {
	// With several groups, keys in the root are not created in one order.
	if client.CleanKey(dir) == "/" {
		return nil, errors.New("a directory below the root is needed")
	}
	return retry(ctx, func() (*Lease, error) {
		return entry{client: c, key: path.Join("/", dir, rand.Text()), value: value, ttl: ttl}.create(ctx)
	})
}
