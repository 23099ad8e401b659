package cli

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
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

// drain counts the responses to probes until the stream fails.
func drain(stream grpc.ClientStream) (probes int, _ error) {
	for {
		var r pb.WatchResponse
		if err := stream.RecvMsg(&r); err != nil {
			return probes, err
		}
		if r.CancelReason == probeMark {
			probes++
		}
	}
}

func TestProgressNeverMovesAWatchBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for start, want := range map[int64]int{3: 1, 6: 1, 7: 0} {
			stream, _ := ProbeWatches(t.Logf)(t.Context(), nil, nil, pb.Watch_Watch_FullMethodName,
				func(ctx context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
					return &freezingStream{ctx: ctx, left: 2, responses: make(chan *pb.WatchResponse, 1)}, nil
				})
			_ = stream.SendMsg(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{StartRevision: start}}})
			if got, _ := drain(stream); got != want {
				t.Errorf("a watch from %d has received the progress 5 %d times, want %d", start, got, want)
			}
		}
	})
}

func TestSilentWatchFails(t *testing.T) {
	from := func(revision int64) *pb.WatchRequest {
		return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{StartRevision: revision}}}
	}
	progress := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
	synctest.Test(t, func(t *testing.T) {
		intercept := ProbeWatches(t.Logf)
		for i, tc := range []struct {
			request            *pb.WatchRequest
			responses, seconds int
		}{{from(6), 1, 15}, {from(3), 4, 45}, {progress, 2, 25}, {from(3), 1, 15}, {from(3), 1, 20}, {from(3), 1, 30}} {
			stream, _ := intercept(t.Context(), nil, nil, pb.Watch_Watch_FullMethodName,
				func(ctx context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
					return &freezingStream{ctx: ctx, left: tc.responses, responses: make(chan *pb.WatchResponse, 1)}, nil
				})
			start := time.Now()
			if err := errors.Join(stream.SendMsg(tc.request), stream.RecvMsg(&pb.WatchResponse{})); err != nil {
				t.Fatalf("stream %d: %v", i, err)
			}
			if _, err := drain(stream); !errors.Is(err, ErrSilentWatch) || int(time.Since(start).Seconds()) != tc.seconds {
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
			stream, _ := ProbeWatches(t.Logf)(ctx, nil, nil, pb.Watch_Watch_FullMethodName,
				func(ctx context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
					return &freezingStream{ctx: ctx, left: probes, responses: make(chan *pb.WatchResponse, 1)}, nil
				})
			if _, err := drain(stream); err == nil || (outage != nil) != (i == 2) {
				t.Errorf("stream %d: %v, and the outage is %v", i, err, outage)
			}
		}
	})
}

type leaderlessStream struct{ grpc.ClientStream }

func (leaderlessStream) RecvMsg(any) error { return rpctypes.ErrGRPCNoLeader }

func TestOnlyACallerThatRequiresALeaderGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for ctx, last := range map[context.Context]error{t.Context(): errLeaderless, clientv3.WithRequireLeader(t.Context()): rpctypes.ErrGRPCNoLeader} {
			var warnings atomic.Int32
			intercept := ProbeWatches(func(string, ...any) { warnings.Add(1) })
			for i, want := range []error{errLeaderless, errLeaderless, last} {
				stream, _ := intercept(ctx, nil, nil, pb.Watch_Watch_FullMethodName,
					func(ctx context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn, _ string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
						if !requiresLeader(ctx) {
							t.Error("the stream requires no leader")
						}
						return leaderlessStream{}, nil
					})
				if _, err := drain(stream); !errors.Is(err, want) {
					t.Errorf("stream %d: got %v, want %v", i, err, want)
				}
				time.Sleep(6 * time.Second)
			}
			if n := warnings.Load(); n != 1 {
				t.Errorf("got %d warnings, want 1", n)
			}
		}
	})
}

func TestOnlyRepeatableCallsSkipLeaderlessMembers(t *testing.T) {
	for method, want := range map[string]int{pb.KV_Range_FullMethodName: 2, pb.KV_Txn_FullMethodName: 0} {
		skipped := 0
		err := skipLeaderless(3)(t.Context(), method, nil, nil, nil, func(ctx context.Context, _ string, _, _ any, _ *grpc.ClientConn, _ ...grpc.CallOption) error {
			if !requiresLeader(ctx) {
				return nil
			}
			skipped++
			return rpctypes.ErrGRPCNoLeader
		})
		if err != nil || skipped != want {
			t.Errorf("%s: %v after %d rejections, want %d", method, err, skipped, want)
		}
	}
}
