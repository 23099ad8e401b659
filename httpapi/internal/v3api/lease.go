package v3api

import (
	"context"
	"errors"
	"io"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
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

// maxRenewals is the most leases that one stream renews in one command. Further requests wait unread.
const maxRenewals = 512

// LeaseKeepAlive renews all requests that have arrived in one command, so a stream with thousands of
// leases does not need a raft round for each.
func (s leaseService) LeaseKeepAlive(stream pb.Lease_LeaseKeepAliveServer) error {
	space, err := s.member.Flat()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	defer context.AfterFunc(s.config.Closing, func() { cancel(rpctypes.ErrGRPCStopped) })()

	requests := renewals{ids: make(chan int64, maxRenewals)}
	go requests.receive(ctx, stream)
	for {
		ids, err := requests.arrived(ctx)
		if len(ids) == 0 {
			return err
		}
		responses, err := space.LeaseKeepAlive(ctx, ids...)
		if err != nil {
			return err
		}
		for _, r := range responses {
			if err := stream.Send(r); err != nil {
				return err
			}
		}
	}
}

// renewals are the requests of a stream that are read and not renewed yet.
type renewals struct {
	ids chan int64
	err error // why ids was closed; nil if the client has sent all
}

// receive reads requests until the stream or ctx ends.
func (r *renewals) receive(ctx context.Context, stream pb.Lease_LeaseKeepAliveServer) {
	for {
		req, err := stream.Recv()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				r.err = err
			}
			close(r.ids)
			return
		}
		select {
		case r.ids <- req.ID:
		case <-ctx.Done():
			return
		}
	}
}

// arrived waits for a request, and returns it with all that wait behind it. It returns none at the end.
func (r *renewals) arrived(ctx context.Context) ([]int64, error) {
	select {
	case id, ok := <-r.ids:
		if !ok {
			return nil, r.err
		}
		ids := make([]int64, 1+len(r.ids))
		ids[0] = id
		for i := range ids[1:] {
			ids[1+i] = <-r.ids
		}
		return ids, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
