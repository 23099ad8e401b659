package workload

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	// V3LeaseTTL is the TTL of the leases of the v3 workload.
	V3LeaseTTL   = 3 * time.Second
	leaseKeepers = 4
	keysPerLease = 3
	// A keeper renews often and gives up on a member soon, so that its lease outlives a paused member.
	renewInterval = 200 * time.Millisecond
	renewTimeout  = 400 * time.Millisecond
)

// grant returns a new lease.
func (c *v3Client) grant(ctx context.Context, ttl time.Duration) (lease history.V3Lease, err error) {
	err = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error {
		sent := c.now()
		r, err := conn.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: int64(ttl / time.Second)})
		lease = history.V3Lease{
			ID: r.GetID(), TTL: time.Duration(r.GetTTL()) * time.Second,
			Granted: c.now(), Renewed: sent, Answered: c.now(), Revoked: history.Never, Missed: history.Never,
		}
		return err
	})
	return lease, err
}

// revoke tries once to end a lease.
func (c *v3Client) revoke(ctx context.Context, id int64) {
	_ = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error { // it expires otherwise
		_, err := conn.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: id})
		return err
	})
}

// runKeeper takes one lease after another until ctx ends. It attaches keys, keeps the lease alive for a
// while, and then revokes it or lets it expire. Every second keeper holds its lease as long as it can.
func (l *v3Load) runKeeper(ctx context.Context, c *v3Client) {
	c.timeout = renewTimeout
	for harness.Sleep(ctx, renewInterval) == nil {
		lease, err := c.grant(ctx, V3LeaseTTL)
		if err != nil {
			continue
		}
		for i := range keysPerLease {
			c.do(ctx, &history.Txn{Puts: []history.KV{c.put(fmt.Sprintf("%s%x/%d", v3Leased, lease.ID, i), lease.ID)}})
		}
		until := history.Never
		if c.id%2 == 0 {
			until = c.now() + harness.Between(c.rng, 0, V3LeaseTTL/2)
		}
		for c.now() < until && lease.Missed == history.Never && harness.Sleep(ctx, renewInterval) == nil {
			c.renew(ctx, &lease)
		}
		if c.rng.IntN(4) == 0 {
			lease.Revoked = c.now()
			c.revoke(ctx, lease.ID)
		}
		l.observe(func() { l.leases = append(l.leases, lease) })
	}
}

// renew keeps a lease alive once, and notes the result in it.
func (c *v3Client) renew(ctx context.Context, lease *history.V3Lease) {
	_ = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error { // the keeper tries again
		sent := c.now()
		ttl, err := c.keepAlive(ctx, conn, lease)
		switch {
		case err != nil:
			lease.Answered = history.Never // it may arrive at any time
		case ttl == 0:
			lease.Missed = c.now()
		case lease.Answered == history.Never:
			lease.Renewed = sent
		default:
			lease.Renewed, lease.Answered = sent, c.now()
		}
		return err
	})
}

// runCountdown asks one member after another for the time left of a long lease, until ctx ends.
func (l *v3Load) runCountdown(ctx context.Context, c *v3Client) {
	const ttl, interval = 1000 * time.Hour, 300 * time.Millisecond
	var lease history.V3Lease
	for ; harness.Sleep(ctx, interval) == nil; c.moveOn() {
		if lease.ID == 0 {
			lease, _ = c.grant(ctx, ttl) // without an ID if it fails
			continue
		}
		_ = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error { // one answer less
			r, err := conn.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: lease.ID})
			if err == nil && r.TTL < 0 {
				lease.Missed = min(lease.Missed, c.now())
			} else if err == nil {
				l.observe(func() {
					l.countdown = append(l.countdown, history.TimeLeft{Member: c.member, At: c.now(), Seconds: r.TTL})
				})
			}
			return err
		})
	}
	if lease.ID != 0 {
		l.observe(func() { l.leases = append(l.leases, lease) })
	}
}
