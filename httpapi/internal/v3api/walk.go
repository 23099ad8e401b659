package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/flatapi"
)

// Walk is [flatapi.Keys.Walk] for an encoding that builds pages of its own. Call it in a handler of
// [Services.Stream], with the request that the stream's RecvMsg has seen: that checks the permission.
func (s *Services) Walk(ctx context.Context, r *pb.RangeRequest, visit func(flatapi.Cursor) bool) (revision int64, _ error) {
	space, err := s.member.Flat()
	if err != nil {
		return 0, err
	}
	return space.Walk(ctx, r, visit)
}
