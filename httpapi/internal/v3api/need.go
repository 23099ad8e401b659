package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/v3api/v3lockpb"
)

// need is the permissions that one request needs. The zero need is none.
type need struct {
	read, write span
	lease       int64 // if not 0, all its keys must be writable
}

// span is a key, or a range as in a request. The zero span is no key, which differs from an empty one.
type span struct {
	key, end []byte
	set      bool
}

func spanOf(key, end []byte) span { return span{key, end, true} }

// permit returns nil if r covers the keys of n. It does not look at the lease.
func (n *need) permit(r *access.V3Rights) error {
	switch {
	case r.NoKeys != nil || r.AllKeys:
		return r.NoKeys
	case n.read.set && len(n.read.key) == 0 || n.write.set && len(n.write.key) == 0:
		return rpctypes.ErrGRPCEmptyKey
	case n.read.set && !r.Grant.Reads(n.read.key, n.read.end) || n.write.set && !r.Grant.Writes(n.write.key, n.write.end):
		return rpctypes.ErrGRPCPermissionDenied
	}
	return nil
}

// needOf returns the need of a request other than a transaction, and whether there is a rule for it.
func needOf(ctx context.Context, req any) (_ need, known bool) {
	switch r := req.(type) {
	case *pb.RangeRequest:
		return need{read: spanOf(r.GetKey(), r.GetRangeEnd())}, true
	case *pb.Compare:
		return need{read: spanOf(r.GetKey(), r.GetRangeEnd())}, true
	case *pb.PutRequest: // what ignore_value and ignore_lease keep is not shown, so they need nothing more
		return writeNeed(ctx, spanOf(r.GetKey(), nil), r.GetPrevKv(), r.GetLease()), true
	case *pb.DeleteRangeRequest:
		return writeNeed(ctx, spanOf(r.GetKey(), r.GetRangeEnd()), r.GetPrevKv(), 0), true
	case *pb.WatchRequest:
		return watchNeed(r.GetCreateRequest()), true
	case *pb.LeaseRevokeRequest:
		return need{lease: r.ID}, true
	case *pb.LeaseKeepAliveRequest:
		return need{lease: r.ID}, true

	// Locks and elections need what their steps in the queue would need as calls of their own.
	case *v3lockpb.LockRequest:
		return joinNeed(r.Name, r.Lease), true
	case *v3lockpb.UnlockRequest:
		return need{write: spanOf(r.Key, nil)}, true
	case *v3electionpb.CampaignRequest:
		return joinNeed(r.Name, r.Lease), true
	case *v3electionpb.LeaderRequest:
		q := newQueue(nil, r.Name)
		return need{read: spanOf(q.prefix, q.end)}, true
	case *v3electionpb.ProclaimRequest:
		return placeNeed(r.Leader, r.Leader.GetLease()), true
	case *v3electionpb.ResignRequest:
		return placeNeed(r.Leader, 0), true
	}
	return need{}, false
}

type hidesValuesKey struct{}

// HidingPrevValues marks the calls of an encoding that asks for prev_kv and never shows its value. They
// need no permission to read for it.
func HidingPrevValues(ctx context.Context) context.Context {
	return context.WithValue(ctx, hidesValuesKey{}, true)
}

func writeNeed(ctx context.Context, keys span, prevKV bool, lease int64) need {
	n := need{write: keys, lease: lease}
	if prevKV && ctx.Value(hidesValuesKey{}) == nil {
		n.read = keys
	}
	return n
}

func watchNeed(r *pb.WatchCreateRequest) need {
	key := r.GetKey()
	if len(key) == 0 { // it stands for the lowest key
		key = []byte{0}
	}
	return need{read: spanOf(key, r.GetRangeEnd())}
}

// joinNeed is the need of a wait in a queue. Without a lease the key is not known yet.
func joinNeed(name []byte, lease int64) need {
	q := newQueue(nil, name)
	n := need{read: spanOf(q.prefix, q.end), write: spanOf(q.prefix, q.end), lease: lease}
	if lease != 0 {
		n.write = spanOf(q.keyOf(lease), nil)
	}
	return n
}

// placeNeed is the need of a conditional write of the leader's key.
func placeNeed(leader *v3electionpb.LeaderKey, lease int64) need {
	if leader == nil { // the method refuses that
		return need{}
	}
	return need{read: spanOf(leader.Key, nil), write: spanOf(leader.Key, nil), lease: lease}
}
