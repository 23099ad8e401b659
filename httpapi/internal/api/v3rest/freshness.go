package v3rest

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/rest"
)

// Freshness returns the age of the keys, for rest.KeepFresh.
func (s *Server) Freshness() *rest.Freshness { return &s.fresh }

// StaleLimit returns the limit of Config.Stale. The caller must enforce it.
func (s *Server) StaleLimit() *rest.StaleLimit { return s.staleLimit }

// confirm makes a quorum read. No client sees the result, so it needs no permission.
func (s *Server) confirm() error {
	_, err := s.kv.Range(s.config.Closing, &pb.RangeRequest{Key: []byte{0}, CountOnly: true})
	return err
}

// followWhileFresh is follow, and fails as soon as the member's copy is older than maxStale or, without that
// parameter, than the stale limit.
func (t *waiter) followWhileFresh(ctx context.Context, r *pb.WatchCreateRequest) error {
	follow := func(ctx context.Context) error { return t.follow(ctx, r) }
	if t.hasMaxStale {
		return t.fresh.WhileFresh(ctx, t.maxStale, follow)
	}
	if err := t.staleLimit.Admit(ctx); err != nil {
		return err
	}
	fresh, end := context.WithCancel(ctx)
	defer end()
	defer t.staleLimit.AfterExceeded(end)()
	err := follow(fresh)
	wentStale := fresh.Err() != nil && ctx.Err() == nil
	if err != nil && wentStale {
		return t.staleLimit.Err()
	}
	return err
}
