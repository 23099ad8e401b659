package recipe

import (
	"context"
	"errors"
	"path"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// openName is the key that keeps a barrier open.
const openName = "open"

// Barrier holds processes back until Count of them wait at the same time. Then
// it stays open: delete Dir when all have passed, or use a [CyclicBarrier].
//
// A waiter that is paused for longer than TTL stops counting, and waits or
// passes when it runs again. One that has died counts until its TTL is over, so
// an open barrier does not promise that all are still alive.
type Barrier struct {
	Client *client.Client
	Dir    string
	Count  int
	TTL    time.Duration
}

// Wait returns nil when the barrier is open.
func (b Barrier) Wait(ctx context.Context) error {
	for {
		lease, err := join(ctx, b.Client, b.Dir, "", b.TTL, "")
		if err != nil {
			return err
		}
		err = lease.while(ctx, b.awaitOpen)
		lease.abort(ctx)
		if !errors.Is(err, ErrLost) {
			return err
		}
	}
}

// awaitOpen waits for the key "open". Any waiter that counts enough waiters writes that key.
func (b Barrier) awaitOpen(ctx context.Context) error {
	open := path.Join("/", b.Dir, openName)
	for {
		l, err := list(ctx, b.Client, b.Dir)
		if err != nil || l.find(openName) != nil {
			return err
		}
		if len(l.leases()) >= b.Count {
			_, err := retry(ctx, func() (*client.Response, error) { return b.Client.Set(ctx, open, "", nil) })
			return err
		}
		if err := b.Client.AwaitChange(ctx, b.Dir, l.index); err != nil {
			return err
		}
	}
}
