package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	v3Deleted = "/registry/deleted/"

	bystanders     = 10                    // callers beside a large delete; half put, half get
	bystanderPause = 10 * time.Millisecond // from one call of a bystander to its next, on average
	keysPerTxn     = 100
)

// measureLargeDelete returns the measurement of the p99 latency of other callers, in seconds, during
// the second that begins with the deletion of u.keys keys: by one DeleteRange, or with their lease.
func measureLargeDelete(leased bool) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialV3(t.addrs(), 2)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		kv, leases, lease := pb.NewKVClient(cs[0]), pb.NewLeaseClient(cs[0]), int64(0)
		if leased {
			granted, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 3600})
			if err != nil {
				return sample{}, err
			}
			lease = granted.GetID()
		}
		others := cs[1:].callers(bystanders, parameters{keys: 1, valueSize: u.valueSize}, u.round)
		if err := cmp.Or(t.fillInTxns(ctx, u.parameters, lease), putV3(v3Keys)(ctx, others[0]), t.settle(ctx)); err != nil {
			return sample{}, err
		}
		deleted := make(chan error, 1)
		go func() {
			var err error
			if leased {
				_, err = leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease})
			} else {
				_, err = kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte(v3Deleted), RangeEnd: prefixEnd(v3Deleted)})
			}
			deleted <- err
		}()
		latency, err := standBy(ctx, others)
		if err := cmp.Or(<-deleted, err); err != nil {
			return sample{}, err
		}
		left, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(v3Deleted), RangeEnd: prefixEnd(v3Deleted), CountOnly: true})
		if err == nil && left.GetCount() > 0 {
			err = fmt.Errorf("%d keys were not deleted", left.GetCount())
		}
		return sample{Cost: latency.quantile(0.99).Seconds()}, cmp.Or(err, t.settle(ctx))
	}
}

// fillInTxns puts the keys that are to be deleted.
func (t *target) fillInTxns(ctx context.Context, p parameters, lease int64) error {
	return t.forEach(p, 0, (p.keys+keysPerTxn-1)/keysPerTxn, func(c *caller, n uint64) error {
		var txn pb.TxnRequest
		for key := (n - 1) * keysPerTxn; key < min(n*keysPerTxn, uint64(p.keys)); key++ {
			txn.Success = append(txn.Success, putOp(v3Key(v3Deleted, key), c.value(), lease))
		}
		_, err := c.kv.Txn(ctx, &txn)
		return err
	})
}

// standBy makes 1,000 calls at random times in a second. Latency counts from when a call was due, so a stall
// shows in every call that it has held up, and not only in the one that was in flight.
func standBy(ctx context.Context, callers []*caller) (*histogram, error) {
	start := time.Now()
	return together(callers, func(c *caller) error {
		op := [...]operation{putV3(v3Keys), getV3(false)}[c.number%2]
		for after := time.Duration(0); after < time.Second; after += bystanderPause {
			due := start.Add(after + c.randomDelay(bystanderPause))
			if err := cmp.Or(pause(ctx, time.Until(due)), op(ctx, c)); err != nil {
				return err
			}
			c.latency.add(time.Since(due))
		}
		return nil
	})
}
