package v3api

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// healthTimeout is how long a quorum may take to respond, as for /health.
const healthTimeout = time.Second

// serveProbe serves the calls of "etcdctl endpoint health" where the v3 key space cannot or may not be asked:
// the read of the key "health", and the list of alarms. Their results are empty. No other read gets an empty
// result, which would look like lost data.
func (s *Services) serveProbe(ctx context.Context, req any, hasSpace bool) (resp any, served bool, err error) {
	switch r := req.(type) {
	case *pb.RangeRequest:
		if proto.Equal(r, &pb.RangeRequest{Key: []byte("health"), Serializable: r.Serializable}) {
			resp = &pb.RangeResponse{Header: &pb.ResponseHeader{}}
		}
	case *pb.AlarmRequest:
		if r.Action == pb.AlarmRequest_GET && !hasSpace {
			resp = &pb.AlarmResponse{Header: &pb.ResponseHeader{}}
		}
	}
	if resp == nil || s.config.Healthy == nil {
		return nil, false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	if err := s.config.Healthy(ctx); err != nil {
		return nil, true, status.Errorf(codes.Unavailable, "the member is not healthy: %v", err)
	}
	return resp, true, nil
}
