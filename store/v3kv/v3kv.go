// Package v3kv is the boundary between etcd's v3 API and the v3 key space of a member.
//
// Requests and responses are etcd's own messages, from the client port down to the store, so nothing is
// converted on the way. docs/internals/v3-contract.md says what they mean.
package v3kv

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Space is the v3 key space as one member serves it. All methods are safe for concurrent use.
//
// A client's mistake is one of the ErrGRPC errors of etcd's package rpctypes. Any other error is one of
// package cluster's, or the context's. Every response has its header. A request belongs to the Space once
// it is passed, and the keys and values of a response must not be modified.
type Space interface {
	Keys
	Leases
	Maintenance
	Watches
	Times

	// Header returns a new header with this member's present revision.
	Header() *pb.ResponseHeader
	// Leader returns the id of the member that leads the v3 group, or 0.
	Leader() uint64
}

// Reserve is called before a response grows by so many bytes of memory. The whole response then has at least encoded
// bytes on the wire. Its error ends the read. Nil means no limit.
type Reserve func(bytes, encoded int) error

// Keys reads and writes keys. A write returns once it is applied on this member.
type Keys interface {
	Range(context.Context, *pb.RangeRequest, Reserve) (*pb.RangeResponse, error)
	// RangeStream sends a range in chunks of bounded size, all at one revision. Only the last has the
	// header, the count and More.
	RangeStream(_ context.Context, _ *pb.RangeRequest, send func(*pb.RangeResponse) error) error
	// RangeInParts is Range in bounded memory, for a request in key order.
	RangeInParts(context.Context, *pb.RangeRequest, RangeWriter) error
	// Walk calls visit for the keys of a range in key order, until it returns false, and returns the revision
	// that it has shown. It counts nothing, and reads no value unless asked. visit must not block.
	Walk(_ context.Context, _ *pb.RangeRequest, visit func(Cursor) bool) (revision int64, _ error)
	Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error)
	DeleteRange(context.Context, *pb.DeleteRangeRequest, Reserve) (*pb.DeleteRangeResponse, error)
	Txn(context.Context, *pb.TxnRequest, Reserve) (*pb.TxnResponse, error)
	Compact(context.Context, *pb.CompactionRequest) (*pb.CompactionResponse, error)
}

// Leases grants and ends leases. Their deadlines are on the group clock.
type Leases interface {
	LeaseGrant(context.Context, *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error)
	LeaseRevoke(context.Context, *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error)
	// LeaseKeepAlive renews leases together, and returns a response for each, in order.
	LeaseKeepAlive(_ context.Context, ids ...int64) ([]*pb.LeaseKeepAliveResponse, error)
	LeaseTimeToLive(context.Context, *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error)
	LeaseLeases(context.Context, *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error)
	// FirstLeaseKey returns the lowest key of a lease that is not below from, or nil. It reads this
	// member's replica, and needs no leader.
	FirstLeaseKey(id int64, from []byte) ([]byte, error)
}

// Maintenance looks after the store.
type Maintenance interface {
	Alarm(context.Context, *pb.AlarmRequest) (*pb.AlarmResponse, error)
	// Status describes this member's replica, and needs no quorum. The caller adds the versions, and
	// whether the member is a learner.
	Status() *pb.StatusResponse
	// Defragment gives this member's unused disk space back now. Reads and writes go on.
	Defragment(context.Context) error
	Hash(context.Context) (*pb.HashResponse, error)
	HashKV(context.Context, *pb.HashKVRequest) (*pb.HashKVResponse, error)
}
