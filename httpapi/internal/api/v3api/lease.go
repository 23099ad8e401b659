package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// leaseService is etcd's service Lease.
type leaseService struct {
	pb.UnsafeLeaseServer
	*Services
}

func (s leaseService) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.LeaseGrant(ctx, r)
}

func (s leaseService) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.LeaseRevoke(ctx, r)
}

func (s leaseService) LeaseTimeToLive(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.LeaseTimeToLive(ctx, r)
}

func (s leaseService) LeaseLeases(ctx context.Context, r *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.LeaseLeases(ctx, r)
}
