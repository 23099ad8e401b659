package v3api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster/reauth"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store/v3kv"
)

const (
	// grantedTTL is the TTL, in seconds, of the lease that a caller without one gets. It is etcd's.
	grantedTTL = 60
	// leaveTimeout bounds the removal of a caller that has given up. If it fails, the lease ends the key.
	leaveTimeout = 3 * time.Second
)

// errPlaceLost means that a waiter's key was deleted, by the end of its lease or otherwise.
var errPlaceLost = errors.New("the place in the queue is lost")

// queue is the waiters for a lock or an election: the keys under NAME/, in the order of their
// creation. The first holds it. etcd's Go client keeps the same queue without the server's help
// (docs/internals/v3-contract.md §12).
type queue struct {
	space       v3kv.Space
	prefix, end []byte
}

func newQueue(space v3kv.Space, name []byte) queue {
	prefix, end := keyrange.PrefixRequest(fmt.Appendf(nil, "%s/", name))
	return queue{space: space, prefix: prefix, end: end}
}

// keyOf returns the key of the waiter that has a lease.
func (q queue) keyOf(lease int64) []byte { return fmt.Appendf(nil, "%s%x", q.prefix, lease) }

// place is one key of a queue. A key that was deleted and put again is another place.
type place struct {
	key            []byte
	created, lease int64
}

// is reports whether kv, which has the key of p, is that place.
func (p place) is(kv *mvccpb.KeyValue) bool { return kv.CreateRevision == p.created }

// createdAt is the condition that key was created at revision. With 0, it is that key is absent.
func createdAt(key []byte, revision int64) *pb.Compare {
	return &pb.Compare{Key: key, Target: pb.Compare_CREATE, TargetUnion: &pb.Compare_CreateRevision{CreateRevision: revision}}
}

func rangeOp(r *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

func putOp(r *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: r}}
}

// firstKey returns the first key that a range in a transaction has found, or nil.
func firstKey(r *pb.ResponseOp) *mvccpb.KeyValue {
	if kvs := r.GetResponseRange().GetKvs(); len(kvs) > 0 {
		return kvs[0]
	}
	return nil
}

// head returns the request for the first of the queue.
func (q queue) head(keysOnly bool) *pb.RangeRequest {
	return &pb.RangeRequest{
		Key: q.prefix, RangeEnd: q.end, Limit: 1, KeysOnly: keysOnly,
		SortTarget: pb.RangeRequest_CREATE, SortOrder: pb.RangeRequest_ASCEND,
	}
}

// waiter is one call that waits for a place. Calls with one lease share the place, and one that its client
// has abandoned may go on at any time, on a member that hung. So every call claims the key by writing it, is
// granted only under its own claim, and on giving up deletes the key only under its own claim.
type waiter struct {
	place
	claimed int64 // the revision of its last write of the key, or 0
	first   bool  // the place was the first at that revision
}

// modifiedAt is the condition that key was last written at revision. With 0, it is that key is absent.
func modifiedAt(key []byte, revision int64) *pb.Compare {
	return &pb.Compare{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}
}

// acquire puts a key for lease into the queue unless it is there, and waits until it is the first. If
// replace is set, a key that is there gets value too. A caller that fails or gives up leaves the queue,
// unless another call may have been granted the place.
func (q queue) acquire(ctx context.Context, lease int64, value []byte, replace bool) (place, *pb.ResponseHeader, error) {
	if lease == 0 {
		granted, err := q.space.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: grantedTTL})
		if err != nil {
			return place{}, nil, err
		}
		lease = granted.ID
	}
	w := waiter{place: place{key: q.keyOf(lease), lease: lease}}
	header, err := q.claim(ctx, &w, value, replace)
	for err == nil && !w.first {
		var modified int64
		header, modified, err = q.await(ctx, w.place)
		if err = cmp.Or(err, ctx.Err()); err != nil || modified == w.claimed {
			break
		}
		header, err = q.claim(ctx, &w, nil, false)
	}
	// A place that was the first already when this call took it over may be held through an earlier call.
	mayBeHeld := w.first && w.claimed != w.created
	if err != nil && !errors.Is(err, errPlaceLost) && w.claimed != 0 && !mayBeHeld {
		// A caller that has lost its permission leaves too.
		leaving, cancel := context.WithTimeout(reauth.With(context.WithoutCancel(ctx), nil), leaveTimeout)
		defer cancel()
		_, _ = q.deleteAt(leaving, w.key, w.claimed) // the caller gets the first error
	}
	return w.place, header, err
}

// claim writes the key of w, and creates it if w has no place yet. The write is conditional on what the
// call has seen while its client still waited, so one that lands late does not replace a later claim.
func (q queue) claim(ctx context.Context, w *waiter, value []byte, replace bool) (*pb.ResponseHeader, error) {
	var seen *mvccpb.KeyValue
	for ctx.Err() == nil {
		put := &pb.PutRequest{Key: w.key, Value: value, Lease: w.lease}
		if seen != nil && !replace {
			put.Value = seen.Value
		}
		// The write is awaited even if the caller gives up, or nobody would know of the key to remove it.
		r, err := q.space.Txn(context.WithoutCancel(ctx), &pb.TxnRequest{
			Compare: []*pb.Compare{modifiedAt(w.key, cmp.Or(seen.GetModRevision(), w.claimed))},
			Success: []*pb.RequestOp{putOp(put), rangeOp(q.head(true))},
			Failure: []*pb.RequestOp{rangeOp(&pb.RangeRequest{Key: w.key})},
		}, nil)
		if err != nil {
			return nil, err
		}
		if r.Succeeded {
			w.claimed, w.created = r.Header.Revision, cmp.Or(seen.GetCreateRevision(), r.Header.Revision)
			w.first = firstKey(r.Responses[1]).GetCreateRevision() == w.created
			return r.Header, ctx.Err()
		}
		if seen = firstKey(r.Responses[0]); w.created != 0 && seen.GetCreateRevision() != w.created {
			return nil, errPlaceLost
		}
	}
	return nil, ctx.Err()
}

// await waits until p is the first, and returns when its key was last modified. It watches only the key
// just before p, so a release wakes one waiter. It reads this member's replica, and so outlasts an
// election; only the last look needs a quorum.
func (q queue) await(ctx context.Context, p place) (_ *pb.ResponseHeader, modified int64, _ error) {
	for local := true; ; {
		r, err := q.space.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{
			rangeOp(&pb.RangeRequest{Key: p.key, KeysOnly: true, Serializable: local}),
			rangeOp(&pb.RangeRequest{
				Key: q.prefix, RangeEnd: q.end, MaxCreateRevision: p.created - 1, Limit: 1, KeysOnly: true,
				SortTarget: pb.RangeRequest_CREATE, SortOrder: pb.RangeRequest_DESCEND, Serializable: local,
			}),
		}}, nil)
		if err != nil {
			return nil, 0, err
		}
		switch before := firstKey(r.Responses[1]); {
		case firstKey(r.Responses[0]).GetCreateRevision() != p.created:
			return nil, 0, errPlaceLost
		case before != nil:
			err := q.awaitDelete(ctx, r.Header.Revision+1, before.Key, p.key)
			if err != nil && !errors.Is(err, rpctypes.ErrGRPCCompacted) {
				return nil, 0, err
			}
		case local:
			local = false
		default:
			return r.Header, firstKey(r.Responses[0]).ModRevision, nil
		}
	}
}

// awaitDelete waits until one of keys is deleted, at the revision from or later.
func (q queue) awaitDelete(ctx context.Context, from int64, keys ...[]byte) error {
	var watchers []v3kv.Watcher
	for _, key := range keys {
		w, err := q.space.Watch(&pb.WatchCreateRequest{
			Key: key, StartRevision: from, Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT},
		})
		if err != nil {
			return err
		}
		defer w.Close()
		watchers = append(watchers, w)
	}
	for wake := wakeup.New(); ; {
		for _, w := range watchers {
			if events, err := w.Poll(nil, math.MaxInt64, wake); len(events) > 0 || err != nil {
				return err
			}
		}
		select {
		case <-wake:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// setValue changes the value of p, which keeps its place.
func (q queue) setValue(ctx context.Context, p place, value []byte) (*pb.ResponseHeader, error) {
	exists := createdAt(p.key, 0)
	exists.Result = pb.Compare_GREATER
	r, err := q.space.Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{createdAt(p.key, p.created), exists},
		Success: []*pb.RequestOp{putOp(&pb.PutRequest{Key: p.key, Value: value, Lease: p.lease, IgnoreLease: p.lease == 0})},
	}, nil)
	if err == nil && !r.Succeeded {
		err = errPlaceLost
	}
	return r.GetHeader(), err
}

// leave deletes key if it is there and meant accepts it. Like a claim, the delete is conditional on what the
// call has seen while its client still waited, so a delete that lands late does not end a later grant.
func (q queue) leave(ctx context.Context, key []byte, meant func(*mvccpb.KeyValue) bool) (*pb.ResponseHeader, error) {
	for {
		seen, err := q.space.Range(ctx, &pb.RangeRequest{Key: key, KeysOnly: true}, nil)
		if err = cmp.Or(err, ctx.Err()); err != nil || len(seen.Kvs) == 0 || !meant(seen.Kvs[0]) {
			return seen.GetHeader(), err
		}
		if r, err := q.deleteAt(ctx, key, seen.Kvs[0].ModRevision); err != nil || r.Succeeded {
			return r.GetHeader(), err
		}
	}
}

// deleteAt deletes key if it was last written at revision.
func (q queue) deleteAt(ctx context.Context, key []byte, revision int64) (*pb.TxnResponse, error) {
	remove := &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}
	return q.space.Txn(ctx, &pb.TxnRequest{Compare: []*pb.Compare{modifiedAt(key, revision)}, Success: []*pb.RequestOp{{Request: remove}}}, nil)
}
