package recipe

import (
	"context"
	"crypto/rand"
	"errors"
	"path"
	"strconv"
	"strings"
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

// join creates a lease with a random name in dir. Unlike an in-order key, it
// can be found and removed when the response to its creation is lost. The name
// ends with suffix, which tells the others this contender's terms; see numberIn.
func join(ctx context.Context, c *client.Client, dir, suffix string, ttl time.Duration, value string) (*Lease, error) {
	// With several groups, keys in the root are not created in one order.
	if client.CleanKey(dir) == "/" {
		return nil, errors.New("a directory below the root is needed")
	}
	return retry(ctx, func() (*Lease, error) {
		return entry{client: c, key: path.Join("/", dir, rand.Text()+suffix), value: value, ttl: ttl}.create(ctx)
	})
}

// numberIn returns the positive number that follows marker at the end of a key's name, or 0.
func numberIn(key, marker string) int {
	_, digits, _ := strings.Cut(path.Base(key), marker)
	if n, err := strconv.Atoi(digits); err == nil && n > 0 {
		return n
	}
	return 0
}
