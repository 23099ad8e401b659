package main

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// renewedTTL is the TTL of the leases that are renewed, in seconds. They outlast a turn without a renewal.
const renewedTTL = 600

// measureRenewals returns the measurement of callers that each renew a lease on a stream of their own.
// They renew once in every interval, or with 0 as fast as they can.
func measureRenewals(interval time.Duration) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialV3(t.addrs(), u.connections)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		callers := cs.callers(u.callers, u.parameters, u.round)
		leases, streams := make([]int64, len(callers)), make([]pb.Lease_LeaseKeepAliveClient, len(callers))
		service := func(c *caller) pb.LeaseClient { return pb.NewLeaseClient(cs[c.number%len(cs)]) }
		renew := func(_ context.Context, c *caller) error {
			if err := streams[c.number].Send(&pb.LeaseKeepAliveRequest{ID: leases[c.number]}); err != nil {
				return err
			}
			r, err := streams[c.number].Recv()
			if err == nil && r.GetTTL() != renewedTTL {
				err = errors.New("a lease has ended")
			}
			return err
		}
		_, err = together(callers, func(c *caller) error {
			granted, err := service(c).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: renewedTTL})
			if err != nil {
				return err
			}
			c.interval, leases[c.number] = interval, granted.GetID()
			if streams[c.number], err = service(c).LeaseKeepAlive(ctx); err != nil {
				return err
			}
			return renew(ctx, c)
		})
		if err != nil {
			return sample{}, err
		}
		s, err := t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
			return repeat(ctx, callers, renew, until)
		})
		_, revoking := together(callers, func(c *caller) error {
			_, err := service(c).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: leases[c.number]})
			return err
		})
		return s, errors.Join(err, revoking)
	}
}
