package mirror

import (
	"context"
	"errors"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Repairs are collected up to these sizes before they are written.
const (
	repairKeys  = 2048
	repairBytes = 4 << 20
)

// repair writes what differs from the source at a revision, and returns the number of keys there. With
// onlyLost it just brings back keys that have ended with a lease that still lives at the source.
func (c *v3ends) repair(ctx context.Context, revision uint64, onlyLost bool) (keys int, err error) {
	if c.leases != nil {
		c.leases.keep(ctx)
		c.leases.lost.Store(false)
	}
	var pending operations
	var ids []int64
	size := 0
	flush := func() error {
		err := c.writeRepairs(ctx, pending, ids, onlyLost)
		pending, ids, size = nil, nil, 0
		return err
	}
	keys, err = c.at(ctx, revision).merge(func(p pair) error {
		if p.want != nil {
			ids = append(ids, p.want.lease)
			c.fingerprint.add(p.key, p.want.modified, p.want)
		}
		if skip := onlyLost && p.kind != diffMissing || c.keepExtra && p.kind == diffExtra; !skip {
			ops := c.operations(p.changes)
			pending, size = append(pending, ops...), size+ops.bytes()
		}
		c.progress.Updatef("copying: %d keys", p.counted)
		if max(len(pending), len(ids)) < repairKeys && size < repairBytes {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	if err != nil && c.leases != nil {
		c.leases.lost.Store(true)
	}
	return keys, err
}

// writeRepairs copies the leases of some keys, and then makes the writes that those keys need.
func (c *v3ends) writeRepairs(ctx context.Context, ops operations, ids []int64, onlyLost bool) error {
	if c.leases != nil {
		if err := c.leases.ensure(ctx, ids, false); err != nil {
			return err
		}
	}
	guarded := onlyLost && c.guarded.Load()
	var groups []operations
	var keys []string
	for _, op := range ops {
		if onlyLost {
			entry, _ := c.leases.get(op.GetRequestPut().Lease)
			wasDeleted := guarded && !entry.granted // its lease has never been missing
			if !entry.lives() || wasDeleted {
				continue
			}
		}
		groups = append(groups, operations{op})
		keys = append(keys, string(keyOf(op)[len(c.destination.prefix):]))
	}
	if err := c.commit(ctx, groups); err != nil || !guarded || len(keys) == 0 {
		return err
	}
	return c.claiming(keys, func() error { return c.saveState(ctx, c.state.Index) })
}

func (c *v3ends) operations(changes []change) (ops operations) {
	for _, change := range changes {
		switch key := c.destination.absolute(change.key); {
		case change.expired:
		case change.node == nil:
			ops = append(ops, remove([]byte(key), nil))
		default:
			ops = append(ops, put(key, []byte(change.node.value), change.node.lease))
		}
	}
	return ops
}

// commit applies groups of operations in order, after it has copied their leases.
func (c *v3ends) commit(ctx context.Context, groups []operations) error {
	ops := slices.Concat(groups...)
	for range leaseRetries {
		if c.leases != nil {
			if err := c.leases.ensure(ctx, leasesOf(ops), true); err != nil {
				return err
			}
		}
		split, err := c.destination.commit(ctx, groups)
		if split {
			c.warnOncef("Warning: a transaction of the source is above the destination's --max-txn-ops or --max-request-bytes, and is applied in parts.")
		}
		if err == nil {
			c.writes.Add(int64(len(ops)))
		}
		if !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return err
		}
		if c.leases != nil {
			err = c.leases.renew(ctx, leasesOf(ops))
		} else {
			err = c.dropEnded(ctx, ops)
		}
		if err != nil {
			return err
		}
	}
	return errLeasesEnd
}

// leasesOf returns the leases that ops put keys on, each once.
func leasesOf(ops operations) (ids []int64) {
	for _, op := range ops {
		if id := op.GetRequestPut().GetLease(); id != 0 {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// dropEnded turns the puts on leases that have ended into deletes. It is for a copy within one
// cluster, where a stand-in would bring the source's own lease back.
func (c *v3ends) dropEnded(ctx context.Context, ops operations) error {
	return inParallel(ops, func(op *pb.RequestOp) error {
		if op.GetRequestPut().GetLease() == 0 {
			return nil
		}
		r, err := c.source.timeToLive(ctx, op.GetRequestPut().Lease, false)
		if err == nil && r.GrantedTTL == 0 {
			op.Request = remove(keyOf(op), nil).Request
		}
		return err
	})
}
