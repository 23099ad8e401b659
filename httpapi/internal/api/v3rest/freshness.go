package v3rest

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// confirm makes a quorum read. No client sees the result, so it needs no permission.
func (s *Server) confirm() error {
	_, err := s.kv.Range(s.config.Closing, &pb.RangeRequest{Key: []byte{0}, CountOnly: true})
	return err
}

// followWhileFresh is follow, and fails as soon as the member's copy is older than maxStale.
func (t *waiter) followWhileFresh(ctx context.Context, r *pb.WatchCreateRequest) error {
	return t.fresh.WhileFresh(ctx, t.maxStale, func(ctx context.Context) error { return t.follow(ctx, r) })
}
