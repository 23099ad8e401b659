package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/keyrange"
)

// need is the permissions that one request needs. The zero need is none.
type need struct {
	key, rangeEnd []byte // as in a request; a keyrange.Range would copy them for each call
	read, write   bool   // of that range
	ownKey        []byte // if not nil, it must be writable
	lease         int64  // if not 0, all its keys must be writable
}

// authorize returns nil if r covers the keys of n. It does not look at the lease.
func (n *need) authorize(r *access.V3Rights) error {
	switch {
	case r.NoKeys != nil || r.AllKeys:
		return r.NoKeys
	case (n.read || n.write) && len(n.key) == 0:
		return rpctypes.ErrGRPCEmptyKey
	case n.read && !r.Grant.Reads(n.key, n.rangeEnd),
		n.write && !r.Grant.Writes(n.key, n.rangeEnd),
		n.ownKey != nil && !r.Grant.Writes(n.ownKey, nil):
		return r.Denied()
	}
	return nil
}

// needOf returns the need of a request other than a transaction, and whether there is a rule for it.
func needOf(ctx context.Context, req any) (_ need, known bool) {
	switch r := req.(type) {
	case *pb.RangeRequest:
		return readNeed(r.GetKey(), r.GetRangeEnd()), true
	case *pb.Compare:
		return readNeed(r.GetKey(), r.GetRangeEnd()), true
	case *pb.PutRequest: // what ignore_value and ignore_lease keep is not shown, so they need nothing more
		return writeNeed(ctx, r.GetKey(), nil, r.GetPrevKv(), r.GetLease()), true
	case *pb.DeleteRangeRequest:
		return writeNeed(ctx, r.GetKey(), r.GetRangeEnd(), r.GetPrevKv(), 0), true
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
		return need{key: r.Key, write: true}, true
	case *v3electionpb.CampaignRequest:
		return joinNeed(r.Name, r.Lease), true
	case *v3electionpb.LeaderRequest:
		q := newQueue(nil, r.Name)
		return readNeed(q.prefix, q.end), true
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

func readNeed(key, rangeEnd []byte) need { return need{key: key, rangeEnd: rangeEnd, read: true} }

func writeNeed(ctx context.Context, key, rangeEnd []byte, prevKV bool, lease int64) need {
	return need{key: key, rangeEnd: rangeEnd, read: prevKV && ctx.Value(hidesValuesKey{}) == nil, write: true, lease: lease}
}

func watchNeed(r *pb.WatchCreateRequest) need {
	return readNeed(keyrange.KeyOrLowest(r.GetKey()), r.GetRangeEnd())
}

// joinNeed is the need of a wait in a queue. Without a lease the key is not known yet.
func joinNeed(name []byte, lease int64) need {
	q := newQueue(nil, name)
	n := need{key: q.prefix, rangeEnd: q.end, read: true, write: lease == 0, lease: lease}
	if lease != 0 {
		n.ownKey = q.keyOf(lease)
	}
	return n
}

// placeNeed is the need of a conditional write of the leader's key.
func placeNeed(leader *v3electionpb.LeaderKey, lease int64) need {
	if leader == nil { // the method rejects that
		return need{}
	}
	return need{key: leader.Key, read: true, write: true, lease: lease}
}
