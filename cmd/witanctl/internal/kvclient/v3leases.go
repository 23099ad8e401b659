package kvclient

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

const (
	// leaseEnded is the TTL that the server returns for an unknown lease.
	leaseEnded = -1
	// leaseWorkers is how many requests about leases are sent at once. The API has none for several.
	leaseWorkers = 32
	// maxKnownLeases bounds the memory of leases.
	maxKnownLeases = 100_000
)

// leases are those that a Client has granted for its writes, or has found granted.
type leases struct {
	mu    sync.Mutex
	known map[leaseWish]clientv3.LeaseID
}

// leaseWish is a lease by its id or, for the keys that have only a TTL, by that.
type leaseWish struct{ id, ttl int64 }

func wishOf(n *treefile.Node) leaseWish {
	if n.Lease != 0 {
		return leaseWish{id: n.Lease}
	}
	return leaseWish{ttl: n.TTL}
}

// grantLeases returns the lease for each change. A node from a file keeps the id of its lease, which is
// granted with the node's TTL unless it exists. The lease of a node from the cluster is never granted
// again, because its holder must notice that it has ended. With again, no lease is taken as known.
func (s *v3) grantLeases(ctx context.Context, changes []undo.Step, again bool) ([]clientv3.LeaseID, error) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	if s.leases.known == nil || len(s.leases.known) > maxKnownLeases {
		s.leases.known = map[leaseWish]clientv3.LeaseID{}
	}
	needsGrant := func(n *treefile.Node) bool { return n != nil && n.TTL > 0 && (n.Lease == 0 || n.Index == 0) }
	missing := map[leaseWish]int64{}
	for _, c := range changes {
		if needsGrant(c.New) && (again || s.leases.known[wishOf(c.New)] == 0) {
			missing[wishOf(c.New)] = max(missing[wishOf(c.New)], c.New.TTL)
		}
	}
	granted, err := forEach(ctx, slices.Collect(maps.Keys(missing)), func(ctx context.Context, w leaseWish) (clientv3.LeaseID, error) {
		return s.grant(ctx, w.id, missing[w])
	})
	if err != nil {
		return nil, err
	}
	maps.Copy(s.leases.known, granted)
	ids := make([]clientv3.LeaseID, len(changes))
	for i, c := range changes {
		if needsGrant(c.New) {
			ids[i] = s.leases.known[wishOf(c.New)]
		} else if c.New != nil {
			ids[i] = clientv3.LeaseID(c.New.Lease)
		}
	}
	return ids, nil
}

// grant makes sure that there is a lease with this id. With 0 it makes a new one.
func (s *v3) grant(ctx context.Context, id, ttl int64) (clientv3.LeaseID, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	// Client.Grant cannot choose the id.
	r, err := clientv3.RetryLeaseClient(s.client).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: ttl}, grpc.WaitForReady(true))
	if err = clientv3.ContextError(ctx, err); errors.Is(err, rpctypes.ErrLeaseExist) {
		return clientv3.LeaseID(id), nil
	}
	return clientv3.LeaseID(r.GetID()), err
}

// timesToLive returns the seconds that the leases of keys have left, at least 1, or leaseEnded.
func (s *v3) timesToLive(ctx context.Context, kvs []*mvccpb.KeyValue) (map[int64]int64, error) {
	ids := map[int64]bool{}
	for _, kv := range kvs {
		ids[kv.Lease] = true
	}
	delete(ids, 0)
	return forEach(ctx, slices.Collect(maps.Keys(ids)), s.timeToLive)
}

func (s *v3) timeToLive(ctx context.Context, id int64) (int64, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	r, err := s.client.TimeToLive(ctx, clientv3.LeaseID(id))
	if err != nil || r.TTL < 0 {
		return leaseEnded, err
	}
	return max(r.TTL, 1), nil
}

// forEach calls ask for several items at once, and ends at the first error.
func forEach[Item comparable, Result any](ctx context.Context, items []Item, ask func(context.Context, Item) (Result, error)) (map[Item]Result, error) {
	asking, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var mu sync.Mutex
	var workers sync.WaitGroup
	results := make(map[Item]Result, len(items))
	for first := range min(leaseWorkers, len(items)) {
		workers.Go(func() {
			for i := first; i < len(items) && asking.Err() == nil; i += leaseWorkers {
				result, err := ask(asking, items[i])
				if err != nil {
					fail(err)
				}
				mu.Lock()
				results[items[i]] = result
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	return results, cmp.Or(ctx.Err(), context.Cause(asking))
}
