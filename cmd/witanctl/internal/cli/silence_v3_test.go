package cli

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// freezingStream is a member at revision 5 that responds to a number of requests.
type freezingStream struct {
	grpc.ClientStream
	ctx       context.Context
	left      int
	responses chan *pb.WatchResponse
}

func (s *freezingStream) SendMsg(m any) error {
	if s.left--; s.left >= 0 {
		s.responses <- &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 5}, WatchId: -1, Created: m.(*pb.WatchRequest).GetCreateRequest() != nil}
	}
	return nil
}

func (s *freezingStream) RecvMsg(m any) error {
	select {
	case r := <-s.responses:
		proto.Merge(m.(proto.Message), r)
		return nil
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

func TestSilentWatchFails(t *testing.T) {
	from := func(revision int64) *pb.WatchRequest {
		return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{StartRevision: revision}}}
	}
	progress := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
	synctest.Test(t, func(t *testing.T) {
		intercept := probeWatches()
		for i, tc := range []struct {
			request            *pb.WatchRequest
			responses, seconds int
		}{{from(6), 1, 20}, {from(3), 4, 50}, {progress, 2, 30}, {from(3), 1, 20}, {from(3), 1, 30}, {from(3), 1, 50}} {
			stream, _ := intercept(t.Context(), nil, nil, pb.Watch_Watch_FullMethodName,
				func(ctx context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
					return &freezingStream{ctx: ctx, left: tc.responses, responses: make(chan *pb.WatchResponse, 1)}, nil
				})
			start := time.Now()
			if err := errors.Join(stream.SendMsg(tc.request), stream.RecvMsg(&pb.WatchResponse{})); err != nil {
				t.Fatalf("stream %d: %v", i, err)
			}
			if err := stream.RecvMsg(&pb.WatchResponse{}); !errors.Is(err, ErrSilentWatch) || int(time.Since(start).Seconds()) != tc.seconds {
				t.Errorf("stream %d: %v after %v, want a failure after %d s", i, err, time.Since(start), tc.seconds)
			}
		}
	})
}

func TestOnlyRepeatedFailuresAreAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var outage error
		ctx := OnWatchOutage(t.Context(), func(err error) { outage = err })
		for i, probes := range []int{0, 1, 0} { // that each stream responds to
			stream, _ := probeWatches()(ctx, nil, nil, pb.Watch_Watch_FullMethodName,
				func(ctx context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
					return &freezingStream{ctx: ctx, left: probes, responses: make(chan *pb.WatchResponse, 1)}, nil
				})
			if err := stream.RecvMsg(&pb.WatchResponse{}); err == nil || (outage != nil) != (i == 2) {
				t.Errorf("stream %d: %v, and the outage is %v", i, err, outage)
			}
		}
	})
}
