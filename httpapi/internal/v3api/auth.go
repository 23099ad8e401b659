package v3api

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// The v3 API has no users yet. So that it is no way around those of v2, it is locked while v2's auth is
// enabled, but for the calls with which operators check a cluster.

var (
	errAuthEnabled = status.Error(codes.PermissionDenied, "auth is enabled in the v2 API, and the v3 API has no users yet: "+
		"it answers only member list, endpoint status and endpoint health until auth is disabled")
	errNoUsers = status.Error(codes.Unimplemented, "the v3 API has no users or roles yet; client certificates can protect it")
)

// healthTimeout is how long a quorum may take to answer, as for /health.
const healthTimeout = time.Second

// locked reports whether v2's auth is enabled, or may be.
func (s *Services) locked() bool {
	if s.config.Users == nil {
		return false
	}
	table, current := s.config.Users.LocalAuth()
	return table.Enabled || !current
}

// isPublic reports whether req asks only for what v2 shows to everybody.
func isPublic(req any) bool {
	switch r := req.(type) {
	case *pb.MemberListRequest, *pb.StatusRequest:
		return true
	case *pb.AlarmRequest:
		return r.Action == pb.AlarmRequest_GET
	}
	return false
}

// answerProbe answers the calls of "etcdctl endpoint health" for a member that cannot ask its flat key space:
// the read of the key "health", and the list of alarms. Their results are empty. No other read gets an empty
// result, which would look like lost data.
func (s *Services) answerProbe(ctx context.Context, req any, hasSpace bool) (resp any, answered bool, err error) {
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

// authService is etcd's service Auth, as a cluster without users answers. A client that has a password
// then goes on without a token.
type authService struct {
	pb.UnimplementedAuthServer
	*Services
}

func (authService) Authenticate(context.Context, *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	return nil, rpctypes.ErrGRPCAuthNotEnabled
}

func (s authService) AuthStatus(context.Context, *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return &pb.AuthStatusResponse{Header: space.Header(), AuthRevision: 1}, nil
}

// explainAuth replaces the text with which generated code refuses a method of authService.
func explainAuth(info *grpc.UnaryServerInfo, err error) error {
	if _, ok := info.Server.(authService); ok && status.Code(err) == codes.Unimplemented {
		return errNoUsers
	}
	return err
}
