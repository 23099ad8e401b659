package v3api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/flatapi"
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
	space       flatapi.Space
	prefix, end []byte
}

func newQueue(space flatapi.Space, name []byte) queue {
	return queue{space: space, prefix: fmt.Appendf(nil, "%s/", name), end: fmt.Appendf(nil, "%s%c", name, '/'+1)}
}

// keyOf returns the key of the waiter that has a lease.
func (q queue) keyOf(lease int64) []byte { return fmt.Appendf(nil, "%s%x", q.prefix, lease) }

// place is one key of a queue. A key that was deleted and put again is another place.
type place struct {
	key            []byte
	created, lease int64
}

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

// acquire puts a key for lease into the queue unless it is there, and waits until it is the first. If
// replace is set, a key that is there gets value too. A caller that fails or gives up leaves the queue.
func (q queue) acquire(ctx context.Context, lease int64, value []byte, replace bool) (place, *pb.ResponseHeader, error) {
	if lease == 0 {
		granted, err := q.space.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: grantedTTL})
		if err != nil {
			return place{}, nil, err
		}
		lease = granted.ID
	}
	p := place{key: q.keyOf(lease), lease: lease}

	// The write is awaited even if the caller gives up, or nobody would know of the key to remove it.
	joined, err := q.space.Txn(context.WithoutCancel(ctx), &pb.TxnRequest{
		Compare: []*pb.Compare{createdAt(p.key, 0)},
		Success: []*pb.RequestOp{putOp(&pb.PutRequest{Key: p.key, Value: value, Lease: lease}), rangeOp(q.head(true))},
		Failure: []*pb.RequestOp{rangeOp(&pb.RangeRequest{Key: p.key}), rangeOp(q.head(true))},
	}, nil)
	if err != nil {
		return p, nil, err
	}
	header := joined.Header
	if p.created = header.Revision; joined.Succeeded {
		err = ctx.Err()
	} else {
		old := firstKey(joined.Responses[0])
		if p.created = old.GetCreateRevision(); replace && !bytes.Equal(old.GetValue(), value) {
			header, err = q.setValue(ctx, p, value)
		}
	}
	if err == nil && firstKey(joined.Responses[1]).GetCreateRevision() != p.created {
		header, err = q.await(ctx, p)
	}
	if err != nil && !errors.Is(err, errPlaceLost) {
		leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
		defer cancel()
		_, _ = q.leave(leaving, p) // the caller gets the first error
	}
	return p, header, err
}

// await waits until p is the first. It watches only the key just before p, so a release wakes one
// waiter. It reads this member's replica, and so outlasts an election; only the last look needs a
// quorum.
func (q queue) await(ctx context.Context, p place) (*pb.ResponseHeader, error) {
	for local := true; ; {
		r, err := q.space.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{
			rangeOp(&pb.RangeRequest{Key: p.key, KeysOnly: true, Serializable: local}),
			rangeOp(&pb.RangeRequest{
				Key: q.prefix, RangeEnd: q.end, MaxCreateRevision: p.created - 1, Limit: 1, KeysOnly: true,
				SortTarget: pb.RangeRequest_CREATE, SortOrder: pb.RangeRequest_DESCEND, Serializable: local,
			}),
		}}, nil)
		if err != nil {
			return nil, err
		}
		switch before := firstKey(r.Responses[1]); {
		case firstKey(r.Responses[0]).GetCreateRevision() != p.created:
			return nil, errPlaceLost
		case before != nil:
			err := q.awaitDelete(ctx, r.Header.Revision+1, before.Key, p.key)
			if err != nil && !errors.Is(err, rpctypes.ErrGRPCCompacted) {
				return nil, err
			}
		case local:
			local = false
		default:
			return r.Header, nil
		}
	}
}

// awaitDelete waits until one of keys is deleted, at the revision from or later.
func (q queue) awaitDelete(ctx context.Context, from int64, keys ...[]byte) error {
	var watchers []flatapi.Watcher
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
	for wake := make(wakeup, 1); ; {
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

// leave deletes p if it is still there.
func (q queue) leave(ctx context.Context, p place) (*pb.ResponseHeader, error) {
	remove := &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: p.key}}
	r, err := q.space.Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{createdAt(p.key, p.created)},
		Success: []*pb.RequestOp{{Request: remove}},
	}, nil)
	return r.GetHeader(), err
}
