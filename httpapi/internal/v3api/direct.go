package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/v3kv"
)

// This file has the reads for encodings that do without the responses of the services.

// Walk is [v3kv.Keys.Walk] for an encoding that builds pages of its own. Call it in a handler of
// [Services.Stream], with the request that the stream's RecvMsg has seen: that checks the permission.
func (s *Services) Walk(ctx context.Context, r *pb.RangeRequest, visit func(v3kv.Cursor) bool) (revision int64, _ error) {
	space, err := s.member.Flat()
	if err != nil {
		return 0, err
	}
	return space.Walk(ctx, r, visit)
}

// Watcher returns a watcher for an encoding that follows one range, and needs none of the Watch
// service's messages. Call it in a handler of [Services.Stream], and pass events to the stream's
// SendMsg before they go out: that checks the permission.
func (s *Services) Watcher(r *pb.WatchCreateRequest) (v3kv.Watcher, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.Watch(r)
}
