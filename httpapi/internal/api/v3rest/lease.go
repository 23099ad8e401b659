package v3rest

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"net/http"
	"time"

	"github.com/cespare/xxhash/v2"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
)

// A PUT with a TTL makes a lease for its key. A key that is refreshed every second with a TTL of a day
// would leave 86,400 empty leases, so the write that takes the key off such a lease revokes it. It must
// never revoke a lease that a client has made. So the id marks the lease: its upper bits are a hash of
// the key, and the others are random.

const (
	randomBits = 24

	// releaseTimeout bounds what a release adds to a write that is done.
	releaseTimeout = 2 * time.Second
)

// leaseMark returns the upper bits of the ids of a key's own leases. They make an id positive.
func leaseMark(key []byte) int64 { return int64(xxhash.Sum64(key)>>(randomBits+1)) | 1 }

// leaseContext is for the calls about a lease. A request has one audit entry, which shows the call about its key.
func (q *request) leaseContext() context.Context { return access.WithoutRecord(q.ctx) }

func (q *request) timeToLive(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	return call(ctx, q.Server, pb.Lease_LeaseTimeToLive_FullMethodName, q.leases.LeaseTimeToLive, r)
}

// grantLease makes a lease for the request's key.
func (q *request) grantLease() (*pb.LeaseGrantResponse, error) {
	for {
		var random [4]byte
		_, _ = rand.Read(random[:]) // never fails
		id := leaseMark(q.key)<<randomBits | int64(binary.BigEndian.Uint32(random[:])>>(32-randomBits))
		lease, err := call(q.leaseContext(), q.Server, pb.Lease_LeaseGrant_FullMethodName, q.leases.LeaseGrant, &pb.LeaseGrantRequest{ID: id, TTL: q.ttl})
		if !errors.Is(err, rpctypes.ErrGRPCLeaseExist) {
			return lease, err
		}
	}
}

// releaseLease revokes a lease if it was made for the request's key, and holds no key. After a failure
// the lease ends with its TTL.
func (q *request) releaseLease(id int64) {
	if id>>randomBits != leaseMark(q.key) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(q.leaseContext()), releaseTimeout)
	defer cancel()
	lease, err := q.timeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
	if err == nil && lease.TTL >= 0 && len(lease.Keys) == 0 {
		_, _ = call(ctx, q.Server, pb.Lease_LeaseRevoke_FullMethodName, q.leases.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id})
	}
}

// isRejection reports whether a write has failed so that it certainly is not applied, now or later.
func isRejection(err error) bool {
	switch ErrorOf(err).Status {
	case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusPreconditionFailed,
		http.StatusRequestEntityTooLarge, http.StatusInsufficientStorage:
		return true
	}
	return false
}
