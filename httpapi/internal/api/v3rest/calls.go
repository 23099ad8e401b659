package v3rest

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

// call calls a method of a service through the interceptor.
func call[Req, Resp any](ctx context.Context, s *Server, name string, method func(context.Context, *Req) (*Resp, error), req *Req) (*Resp, error) {
	resp, err := s.services.Unary(ctx, req, &grpc.UnaryServerInfo{FullMethod: name}, func(ctx context.Context, req any) (any, error) {
		return method(ctx, req.(*Req))
	})
	if err != nil {
		return nil, err
	}
	return resp.(*Resp), nil
}

func (q *request) callRange(r *pb.RangeRequest) (*pb.RangeResponse, error) {
	return call(q.ctx, q.Server, pb.KV_Range_FullMethodName, q.kv.Range, r)
}

// callStream runs handler as a method with a stream, through the interceptor. The handler gets req
// after the interceptor has seen it.
func callStream[Req proto.Message](q *request, name string, req Req, handler func(grpc.ServerStream, Req) error) error {
	info := &grpc.StreamServerInfo{FullMethod: name, IsServerStream: true}
	return q.services.Stream(nil, localStream{q.ctx}, info, func(_ any, stream grpc.ServerStream) error {
		if err := stream.RecvMsg(req); err != nil {
			return err
		}
		return handler(stream, req)
	})
}

// localStream is the stream of callStream. It carries nothing: RecvMsg is given the request itself.
type localStream struct{ ctx context.Context }

func (s localStream) Context() context.Context   { return s.ctx }
func (localStream) RecvMsg(any) error            { return nil }
func (localStream) SendMsg(any) error            { return nil }
func (localStream) SetHeader(metadata.MD) error  { return nil }
func (localStream) SendHeader(metadata.MD) error { return nil }
func (localStream) SetTrailer(metadata.MD)       {}
