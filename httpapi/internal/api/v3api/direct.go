package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file has the reads for encodings that do without the responses of the services.

// WithRights identifies the caller of a route that is no method of etcd's, and calls serve if the caller may use keys
// at all. serve may call Walk and Watcher, and must check each key against the rights. The error is a gRPC status.
func (s *Services) WithRights(ctx context.Context, path string, serve func(access.V3Rights) error) error {
	_, rights, err := s.config.Guard.IdentifyV3(ctx)
	if err == nil {
		err = rights.NoKeys
	}
	if err == nil {
		err = serve(rights)
	}
	if err != nil {
		return s.statusOf(ctx, path, err)
	}
	return nil
}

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
