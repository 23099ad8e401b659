package main

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

var (
	v3Write          = &probe{label: "v3 write", prepare: writeV3}
	v2Write          = &probe{label: "v2 write", prepare: writeV2, forEtcd: v3Write} // etcd 3.7 has no v2 API
	overlappingWrite = &probe{label: "v3 writes that overlap", prepare: writeV3, pacing: overlapping}
	linearizableRead = &probe{label: "linearizable read", prepare: readV3}
	watchEvent       = &probe{label: "next event of a watch", prepare: watchWrites}
	leaseRenewal     = &probe{label: "lease renewal", prepare: renewLease}
	login            = &probe{label: "login", prepare: repeatLogin}

	// etcd would only show its request timeout here, so witan is compared with the client that suits etcd.
	waitingWrite = &probe{label: "v3 write that waits", prepare: writeV3, pacing: waiting, forEtcd: v3Write}
	waitingRead  = &probe{label: "linearizable read that waits", prepare: readV3, pacing: waiting, forEtcd: linearizableRead}
)

func writeV2(_ context.Context, s *session) (request, error) {
	return func(ctx context.Context) error { return s.v2.write(ctx, v2Store{s.client}) }, nil
}

func writeV3(_ context.Context, s *session) (request, error) {
	return func(ctx context.Context) error { return s.v3.write(ctx, v3Store{s.client}) }, nil
}

func readV3(_ context.Context, s *session) (request, error) {
	return func(ctx context.Context) error {
		_, err := s.client.read(ctx)
		return err
	}, nil
}

func repeatLogin(_ context.Context, s *session) (request, error) {
	return func(ctx context.Context) error {
		_, err := s.client.logIn(ctx)
		return err
	}, nil
}

// leaseTTL outlasts any trial. It is in seconds.
const leaseTTL = 120

// renewLease opens a stream for each renewal, because that is the only way to give up on one.
func renewLease(ctx context.Context, s *session) (request, error) {
	leases := pb.NewLeaseClient(s.client.conn)
	var lease *pb.LeaseGrantResponse
	err := retry(ctx, func(ctx context.Context) (err error) {
		lease, err = leases.LeaseGrant(s.client.withToken(ctx), &pb.LeaseGrantRequest{TTL: leaseTTL})
		return err
	})
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error {
		stream, err := leases.LeaseKeepAlive(s.client.withToken(ctx))
		if err != nil {
			return err
		}
		if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID}); err != nil {
			return err
		}
		resp, err := stream.Recv()
		if err != nil {
			return err
		}
		if resp.TTL <= 0 {
			return errors.New("the lease has expired")
		}
		return nil
	}, nil
}
