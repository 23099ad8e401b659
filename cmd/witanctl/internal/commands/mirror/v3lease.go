package mirror

import (
	"context"
	"errors"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// grant creates a lease and returns its id. With id 0 the server chooses.
func (s *v3side) grant(ctx context.Context, id, ttl int64) (int64, error) {
	r, err := call(ctx, s, s.lease.LeaseGrant, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
	return r.GetID(), err
}

// revoke ends a lease, unless it has ended.
func (s *v3side) revoke(ctx context.Context, id int64) error {
	if _, err := call(ctx, s, s.lease.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id}); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return err
	}
	return nil
}

// timeToLive describes a lease. GrantedTTL is 0 if there is none.
func (s *v3side) timeToLive(ctx context.Context, id int64, keys bool) (*pb.LeaseTimeToLiveResponse, error) {
	r, err := call(ctx, s, s.lease.LeaseTimeToLive, &pb.LeaseTimeToLiveRequest{ID: id, Keys: keys})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return &pb.LeaseTimeToLiveResponse{}, nil
	}
	return r, err
}

// listLeases returns the ids of the leases that one member knows. listed is false if the user may not ask.
func (s *v3side) listLeases(ctx context.Context) (ids []int64, listed bool, err error) {
	r, err := call(ctx, s, s.lease.LeaseLeases, &pb.LeaseLeasesRequest{})
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		return nil, false, nil
	}
	for _, l := range r.GetLeases() {
		ids = append(ids, l.ID)
	}
	return ids, err == nil, err
}

// keepAlive renews leases, and returns those that have ended.
func (s *v3side) keepAlive(ctx context.Context, ids []int64) (ended []int64, err error) {
	if len(ids) == 0 {
		return nil, nil
	}
	var sender sync.WaitGroup
	defer sender.Wait()
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	stream, err := s.lease.LeaseKeepAlive(ctx, failFast)
	if err != nil {
		return nil, s.streamError(err)
	}
	sender.Go(func() {
		for _, id := range ids {
			if stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) != nil {
				return // Recv has the cause
			}
		}
	})
	for range ids {
		r, err := stream.Recv()
		if err != nil {
			return nil, s.streamError(err)
		}
		if r.TTL <= 0 {
			ended = append(ended, r.ID)
		}
	}
	return ended, nil
}
