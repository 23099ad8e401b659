package recipe

import (
	"context"
	"errors"
	"path"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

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
		own, err := terms(b.Client, b.Dir, b.TTL, "").Join(ctx, "")
		if err != nil {
			return err
		}
		err = own.While(ctx, b.awaitOpen)
		own.Abort(ctx)
		if !errors.Is(err, ErrLost) {
			return err
		}
	}
}

// awaitOpen waits for the key "open". Any waiter that counts enough waiters writes that key.
func (b Barrier) awaitOpen(ctx context.Context) error {
	for {
		l, err := list(ctx, b.Client, b.Dir)
		if err != nil || l.Find(coord.OpenName) != nil {
			return err
		}
		if len(l.Leases()) >= b.Count {
			return storeOf(b.Client, b.Dir).Write(ctx, coord.Op{Kind: coord.Set, Key: path.Join("/", b.Dir, coord.OpenName)})
		}
		if err := b.Client.AwaitChange(ctx, b.Dir, l.Index); err != nil {
			return err
		}
	}
}
