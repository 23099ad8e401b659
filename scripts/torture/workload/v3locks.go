package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

const (
	v3Lockers = 4
	v3Locks   = 2
	// v3DeathOdds means that one in so many holders never releases its lock.
	v3DeathOdds = 40
	v3HoldTime  = 100 * time.Millisecond
)

// runLocker takes locks of the Lock service, each with a new lease, until ctx ends.
func (l *v3Load) runLocker(ctx context.Context, c *v3Client) {
	for harness.Sleep(ctx, l.driver.Rest+harness.Between(c.rng, 0, v3HoldTime)) == nil {
		lease, err := c.grant(ctx, 2*time.Second)
		if err != nil {
			continue
		}
		var own string
		err = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) (err error) {
			own, err = c.lock(ctx, conn, fmt.Sprint(v3Queues, c.id%v3Locks), lease.ID)
			return err
		})
		if err == nil {
			l.hold(ctx, c, own)
			if c.rng.IntN(v3DeathOdds) == 0 {
				continue
			}
			_ = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error { return conn.Unlock(ctx, own) }) // or else the lease's end does
		}
		c.revoke(ctx, lease.ID)
	}
}

// hold acts as the holder of a lock: it writes at once, on the condition that its key still exists.
func (l *v3Load) hold(ctx context.Context, c *v3Client, own string) {
	claim := c.put(fmt.Sprint(v3Guarded, c.id%v3Locks), 0)
	l.observe(func() { l.claims[claim.Value] = own })
	_ = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error { return conn.PutIfExists(ctx, own, claim) }) // the log tells
	_ = harness.Sleep(ctx, harness.Between(c.rng, 0, v3HoldTime))
}
