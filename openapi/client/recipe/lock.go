package recipe

import (
	"context"
	"errors"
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
func (k Lock) Acquire(ctx context.Context) (*Lease, error) { return k.semaphore().Acquire(ctx) }

// TryAcquire is like Acquire, but returns [ErrLocked] instead of waiting.
func (k Lock) TryAcquire(ctx context.Context) (*Lease, error) { return k.semaphore().TryAcquire(ctx) }

func (k Lock) semaphore() Semaphore {
	return Semaphore{Client: k.Client, Dir: k.Dir, Limit: 1, TTL: k.TTL, Value: k.Value}
}
