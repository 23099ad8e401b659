package mirror

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// This file has the part of the rules in switched.go that is particular to a source of v3.

// renewalSlack is how far the time of a renewal can be off when it is derived from a remaining TTL.
const renewalSlack = 2 * time.Second

// prepareGuarded marks the deletes of keys whose leases are left to expire. Copies that are not on a lease of their own
// would never expire, and are deleted.
func (c *v3ends) prepareGuarded(ctx context.Context, events []event) error {
	if c.leases == nil {
		return nil
	}
	deletes := map[int64][]*change{}
	var ids []int64
	for _, e := range events {
		for i, change := range e.changes {
			if change.node != nil || !change.prev.isTemporary() {
				continue
			}
			id := change.prev.lease
			if deletes[id] == nil {
				ids = append(ids, id)
			}
			deletes[id] = append(deletes[id], &e.changes[i])
		}
	}
	return inParallel(ids, func(id int64) error {
		source, err := c.source.timeToLive(ctx, id, false)
		if err != nil || source.GrantedTTL > 0 {
			return err
		}
		there, leave, err := c.leases.mustLeave(ctx, id)
		for _, change := range deletes[id] {
			change.expired, change.lingers = leave, time.Duration(there.GetGrantedTTL())*time.Second
		}
		return err
	})
}

func (c *v3ends) lookUpDestination(ctx context.Context, key string) (*node, error) {
	kv, err := c.destination.get(ctx, c.destination.absolute(key))
	if kv == nil {
		return nil, err
	}
	return c.newNode(c.destination, kv)
}

func (*v3ends) listDestination(context.Context, string) (tree, error) {
	return nil, errors.ErrUnsupported // v3 has no directories to remove
}

func (c *v3ends) isRenewed(ctx context.Context, got *node) (bool, error) {
	if c.leases == nil { // the key is no copy that was left to expire
		return true, nil
	}
	there, err := c.destination.timeToLive(ctx, got.lease, false)
	return err == nil && c.leases.isRenewed(got.lease, there), err
}

// isRenewed reports whether a copy was renewed later than this run has renewed it. That changes no revision.
func (l *leases) isRenewed(id int64, there *pb.LeaseTimeToLiveResponse) bool {
	renewedAt := time.Now().Add(-time.Duration(there.GrantedTTL-there.TTL) * time.Second)
	isLater := func(t time.Time) bool { return renewedAt.Sub(t) > renewalSlack }
	entry, _ := l.get(id)
	return there.GrantedTTL > 0 && isLater(entry.renewedAt) && isLater(l.began)
}

// mustLeave reports whether the copy of a lease that has ended at the source must be left to expire. No event tells
// an expiry from a revocation, but a lease that has ended before its time was revoked. Clients do that when they
// stop, and their locks must then be free at the destination too.
func (l *leases) mustLeave(ctx context.Context, id int64) (there *pb.LeaseTimeToLiveResponse, leave bool, err error) {
	if there, err = l.to.timeToLive(ctx, id, false); err != nil {
		return nil, true, err
	}
	entry, _ := l.get(id)
	wasRevoked := time.Until(entry.livesUntil) > renewalSlack
	return there, !wasRevoked || l.isRenewed(id, there), nil
}

// endGuarded is end, unless the copy must be left to expire. It is then forgotten once it has.
func (l *leases) endGuarded(ctx context.Context, id int64) error {
	there, leave, err := l.mustLeave(ctx, id)
	switch {
	case err != nil:
		return err
	case there.GrantedTTL == 0:
		l.forget(id)
	case leave:
		l.set(id, lease{due: time.Now().Add(max(recheck, time.Duration(there.TTL)*time.Second/2))})
	default:
		return l.end(ctx, id)
	}
	return nil
}

// postpone puts off the renewal of a copy that outlasts the source's lease, and reports whether it has. So a copy
// expires soon after the source's lease, and any later renewal is a client's.
func (l *leases) postpone(id int64, entry lease, sourceLeft int64) bool {
	left := time.Until(entry.renewedAt.Add(time.Duration(entry.ttl) * time.Second))
	if left < time.Duration(sourceLeft+1)*time.Second { // the source rounds down
		return false
	}
	entry.due = time.Now().Add(min(left/2, renewalInterval(entry.ttl)))
	l.set(id, entry)
	return true
}
