package v3rest

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// confirm makes a quorum read. No client sees the result, so it needs no permission.
func (s *Server) confirm() error {
	_, err := s.kv.Range(s.config.Closing, &pb.RangeRequest{Key: []byte{0}, CountOnly: true})
	return err
}

// followWhileFresh is follow, and fails as soon as the member's copy is older than maxStale.
func (t *waiter) followWhileFresh(ctx context.Context, r *pb.WatchCreateRequest) error {
	if t.maxStale == 0 {
		return t.follow(ctx, r)
	}
	recheck, err := t.fresh.Require(ctx, t.maxStale)
	if err != nil {
		return err
	}
	fresh, end := context.WithCancelCause(ctx)
	defer end(nil)
	go func() {
		var stale error
		for stale == nil {
			select {
			case <-time.After(time.Until(recheck)):
				recheck, stale = t.fresh.Require(fresh, t.maxStale)
			case <-fresh.Done():
				return
			}
		}
		end(stale)
	}()
	if err = t.follow(fresh, r); err != nil && fresh.Err() != nil && ctx.Err() == nil {
		return context.Cause(fresh)
	}
	return err
}
