package v3api

import (
	"context"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// Unary is the grpc.UnaryServerInterceptor through which every encoding calls a method. Its error is a
// gRPC status.
func (s *Services) Unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	began := s.slow.now()
	resp, err := s.unary(ctx, req, info.FullMethod, handler)
	if err != nil {
		resp, err = nil, s.statusOf(ctx, info.FullMethod, explainAuth(info, err))
	}
	s.slow.check(ctx, began, info.FullMethod, req, resp)
	if s.config.Audited {
		auditCall(access.RecordOf(ctx), info.FullMethod, req, resp, err)
	}
	return resp, err
}

func (s *Services) unary(ctx context.Context, req any, method string, handler grpc.UnaryHandler) (any, error) {
	space, noSpace := s.member.Flat()
	locked := s.locked()
	if locked || noSpace != nil {
		if resp, answered, err := s.answerProbe(ctx, req, noSpace == nil); answered {
			return resp, err
		}
	}
	switch {
	case locked && !isPublic(req):
		return nil, errAuthEnabled
	case s.tooLarge(req):
		return nil, rpctypes.ErrGRPCRequestTooLarge
	case noSpace == nil && space.Leader() == 0 && needsLeader(ctx):
		return nil, rpctypes.ErrGRPCNoLeader
	case route.OfCall(method).Waits == route.Never:
		return handler(ctx, req)
	}
	w := s.open.add(ctx, needsLeader(ctx))
	defer s.open.remove(w)
	resp, err := handler(w.ctx, req)
	return resp, w.outcome(err)
}

// Stream is like Unary, for a method with a stream. It ends the handler by canceling the stream's context.
func (s *Services) Stream(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	ctx := stream.Context()
	guarded := &guardedStream{ServerStream: stream, services: s}
	if s.config.Audited {
		guarded.audit = access.RecordOf(ctx).Stream(info.FullMethod)
	}
	err := s.stream(srv, guarded, handler)
	if err != nil {
		err = s.statusOf(ctx, info.FullMethod, err)
	}
	if s.config.Audited {
		auditCall(access.RecordOf(ctx), info.FullMethod, guarded.only(info), nil, err)
	}
	return err
}

func (s *Services) stream(srv any, stream *guardedStream, handler grpc.StreamHandler) error {
	ctx := stream.ServerStream.Context()
	needs := needsLeader(ctx)
	switch {
	case s.locked():
		return errAuthEnabled
	case needs && s.leaderless():
		return rpctypes.ErrGRPCNoLeader
	}
	stream.call = s.open.add(ctx, needs)
	defer s.open.remove(stream.call)
	if a, ok := stream.ServerStream.(aborter); ok { // a handler may be blocked by a client that does not read
		defer context.AfterFunc(stream.call.ctx, func() {
			if err := stream.call.outcome(nil); err != nil {
				a.Abort(err)
			}
		})()
	}
	return stream.call.outcome(handler(srv, stream))
}

// aborter is a stream that can be ended with a status while its handler runs.
type aborter interface{ Abort(error) }

// guardedStream lets no message pass once v2's auth is enabled, and audits the watches of a stream.
type guardedStream struct {
	grpc.ServerStream
	services *Services
	call     *openCall
	audit    *access.StreamRecord // nil if the stream is not audited
	last     atomic.Pointer[any]  // the latest request, if the stream is audited
}

func (g *guardedStream) Context() context.Context { return g.call.ctx }

func (g *guardedStream) SendMsg(m any) error {
	if g.services.locked() {
		return g.call.end(errAuthEnabled)
	}
	return g.ServerStream.SendMsg(m)
}

func (g *guardedStream) RecvMsg(m any) error {
	if err := g.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	if g.services.locked() {
		return g.call.end(errAuthEnabled)
	}
	if g.audit != nil {
		g.last.Store(new(m))
		if r, ok := m.(*pb.WatchRequest); ok && r.GetCreateRequest() != nil {
			g.audit.Watch(r.GetCreateRequest().Key, r.GetCreateRequest().RangeEnd)
		}
	}
	return nil
}

// only returns the request of an audited stream that has just one, or nil.
func (g *guardedStream) only(info *grpc.StreamServerInfo) any {
	if last := g.last.Load(); last != nil && !info.IsClientStream {
		return *last
	}
	return nil
}

// tooLarge reports whether req is above --max-request-bytes. As in etcd, that does not limit a range.
func (s *Services) tooLarge(req any) bool {
	_, reads := req.(*pb.RangeRequest)
	return !reads && s.config.MaxRequestBytes > 0 && proto.Size(req.(proto.Message)) > s.config.MaxRequestBytes
}

// needsLeader reports whether the client would rather fail than be served without a leader
// (docs/internals/v3-contract.md §8).
func needsLeader(ctx context.Context) bool {
	values := metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataRequireLeaderKey)
	return len(values) > 0 && values[0] == rpctypes.MetadataHasLeader
}

// leaderless reports whether the member has a flat key space and knows no leader of it.
func (s *Services) leaderless() bool {
	space, err := s.member.Flat()
	return err == nil && space.Leader() == 0
}
