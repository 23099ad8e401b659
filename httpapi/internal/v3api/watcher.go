package v3api

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/flatapi"
)

// Watcher returns a watcher for an encoding that follows one range, and needs none of the Watch
// service's messages. Call it in a handler of [Services.Stream], and pass events to the stream's
// SendMsg before they go out: that checks the permission.
func (s *Services) Watcher(r *pb.WatchCreateRequest) (flatapi.Watcher, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.Watch(r)
}
