package v3api

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// Unary is the grpc.UnaryServerInterceptor through which every encoding calls a method. Its error is a
// gRPC status.
func (s *Services) Unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	began := s.slow.now()
	var user string
	resp, err := s.unary(ctx, req, info.FullMethod, handler, &user)
	if err != nil {
		resp, err = nil, s.statusOf(ctx, info.FullMethod, err)
	}
	s.slow.check(ctx, began, info.FullMethod, user, req, resp)
	s.describe(ctx, user, req)
	if s.config.Audited {
		auditCall(access.RecordOf(ctx), info.FullMethod, req, resp, err)
	}
	return resp, err
}

// unary sets user as soon as the caller is known.
func (s *Services) unary(ctx context.Context, req any, method string, handler grpc.UnaryHandler, user *string) (any, error) {
	space, noSpace := s.member.Flat()
	if noSpace != nil {
		if resp, served, err := s.serveProbe(ctx, req, false); served {
			return resp, err
		}
	}
	rt := route.OfCall(method)
	switch {
	case s.tooLarge(req):
		return nil, rpctypes.ErrGRPCRequestTooLarge
	case noSpace == nil && space.Leader() == 0 && needsLeader(ctx):
		return nil, rpctypes.ErrGRPCNoLeader
	case isPublic(rt, req):
		return handler(ctx, req)
	}
	caller, rights, err := s.config.Guard.IdentifyV3(ctx)
	if err == nil {
		*user = caller.Name()
		err = s.authorize(ctx, &rights, rt, req)
	}
	if err != nil {
		return s.reject(ctx, req, err)
	}
	if changesKeys(req) && s.config.Guard.AnyAuthEnabled() {
		ctx = s.whilePermitted(ctx, caller, rights.Version, rt, req)
	}
	switch {
	case rt.Waits != route.Never:
		return s.wait(s.open.add(ctx, &openCall{route: rt, caller: caller, needsLeader: needsLeader(ctx)}), req, handler)
	case rt.Write == route.Root:
		ctx = context.WithValue(ctx, callerKey{}, new(caller))
	}
	resp, err := handler(ctx, req)
	if err == nil {
		err = s.authorizeResponse(&rights, resp)
	}
	return resp, err
}

// reject returns why a call is not permitted, unless it is a probe, which needs no credentials.
func (s *Services) reject(ctx context.Context, req any, why error) (any, error) {
	if errors.Is(why, rpctypes.ErrGRPCUserEmpty) || errors.Is(why, access.ErrV3KeysLocked) {
		if resp, served, err := s.serveProbe(ctx, req, true); served {
			return resp, err
		}
	}
	return nil, why
}

// wait serves a unary call that waits without a bound, and ends it if its permission goes.
func (s *Services) wait(call *openCall, req any, handler grpc.UnaryHandler) (any, error) {
	defer s.open.remove(call)
	defer s.config.Monitor.Watch(call.source(req)).Close()
	call.keepNeeding(req)
	call.enforce() // for a change since the call was permitted
	if err := call.outcome(nil); err != nil {
		return nil, err
	}
	resp, err := handler(call.ctx, req)
	return resp, call.outcome(err)
}

// Stream is like Unary, for a method with a stream. It ends the handler by canceling the stream's context.
func (s *Services) Stream(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	ctx, began := stream.Context(), s.slow.now()
	guarded := &guardedStream{ServerStream: stream, services: s, manyRequests: info.IsClientStream}
	defer func() { guarded.sampled.Close() }()
	err := s.stream(srv, guarded, info.FullMethod, handler)
	if call := guarded.call; call != nil {
		s.describe(ctx, call.caller.Name(), guarded.request())
		if !call.route.Backup {
			s.slow.check(ctx, began, info.FullMethod, call.caller.Name(), guarded.request(), nil)
		}
	}
	if err != nil {
		err = s.statusOf(ctx, info.FullMethod, err)
	}
	if s.config.Audited {
		auditCall(access.RecordOf(ctx), info.FullMethod, guarded.request(), nil, err)
	}
	return err
}

func (s *Services) stream(srv any, stream *guardedStream, method string, handler grpc.StreamHandler) (err error) {
	ctx := stream.ServerStream.Context()
	call := &openCall{route: route.OfCall(method), needsLeader: needsLeader(ctx)}
	call.checksWatches = method == pb.Watch_Watch_FullMethodName && stream.manyRequests
	call.paced, _ = stream.ServerStream.(pacedStream)
	if call.needsLeader && s.leaderless() {
		return rpctypes.ErrGRPCNoLeader
	}
	if method == pb.Maintenance_Snapshot_FullMethodName {
		if ctx, err = s.config.Guard.BackupContext(ctx); err != nil {
			return err
		}
	}
	var rights access.V3Rights
	if call.caller, rights, err = s.config.Guard.IdentifyV3(ctx); err != nil {
		return err
	}
	call.reopens = rights.AllKeys
	if s.config.Audited {
		stream.audit = access.RecordOf(ctx).Stream(method)
	}
	stream.call = s.open.add(ctx, call)
	defer s.open.remove(call)
	call.enforce()
	if err := call.outcome(nil); err != nil {
		return err
	}
	if a, ok := stream.ServerStream.(aborter); ok { // a handler may be blocked by a client that does not read
		defer context.AfterFunc(call.ctx, func() {
			if err := call.outcome(nil); err != nil {
				a.Abort(err)
			}
		})()
	}
	return call.outcome(handler(srv, stream))
}

// aborter is a stream that can be ended with a status while its handler runs.
type aborter interface{ Abort(error) }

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

// leaderless reports whether the member has a v3 key space and knows no leader of it.
func (s *Services) leaderless() bool {
	space, err := s.member.Flat()
	return err == nil && space.Leader() == 0
}
