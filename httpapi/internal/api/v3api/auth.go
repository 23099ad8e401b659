package v3api

import (
	"context"
	"maps"
	"slices"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
)

// authService is etcd's service Auth. Its methods that change the table are in auth_change.go.
type authService struct {
	pb.UnsafeAuthServer
	*Services
}

// Authenticate needs no v3 key space, since v2's root logs in to change members too.
func (s authService) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	ctx, err := s.config.Guard.LoginContext(ctx, r.Name)
	if err != nil {
		return nil, err
	}
	// A client may know of a change that is not acknowledged yet: another member has ended its stream. Told
	// here that auth is off, it would go on without a token. The list of members is in the same log as the users.
	// A known user does not wait for it: etcd's Go client logs in for each stream, also for its renewals.
	known, err := s.config.Guard.KnowsV3User(ctx, r.Name)
	if err != nil {
		return nil, err
	}
	if !known && !access.UsesOwnCopy(ctx) {
		if _, err := s.member.CurrentMembers(ctx); err != nil {
			return nil, err
		}
	}
	token, err := s.config.Guard.LogInV3(ctx, r.Name, r.Password)
	if err != nil {
		return nil, err
	}
	header := &pb.ResponseHeader{}
	if space, err := s.member.Flat(); err == nil {
		header = space.Header()
	}
	return &pb.AuthenticateResponse{Header: header, Token: token}, nil
}

// table returns the users and roles, and the header of a response about them.
func (s authService) table(ctx context.Context) (*v3auth.Table, *pb.ResponseHeader, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, nil, err
	}
	t, err := s.member.FlatAuth(ctx)
	return t, space.Header(), err
}

func (s authService) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	t, header, err := s.table(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.AuthStatusResponse{Header: header, Enabled: t.Enabled, AuthRevision: max(t.Version, 1)}, nil // etcd's begins at 1
}

func (s authService) UserList(ctx context.Context, _ *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	t, header, err := s.table(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.AuthUserListResponse{Header: header, Users: slices.Sorted(maps.Keys(t.Users))}, nil
}

func (s authService) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	t, header, err := s.table(ctx)
	if err != nil {
		return nil, err
	}
	user, ok := t.Users[r.Name]
	if !ok {
		return nil, rpctypes.ErrGRPCUserNotFound
	}
	return &pb.AuthUserGetResponse{Header: header, Roles: user.Roles}, nil
}

func (s authService) RoleList(ctx context.Context, _ *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	t, header, err := s.table(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.AuthRoleListResponse{Header: header, Roles: slices.Sorted(maps.Keys(t.Roles))}, nil
}

func (s authService) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	t, header, err := s.table(ctx)
	if err != nil {
		return nil, err
	}
	role, ok := t.Roles[r.Role]
	if !ok {
		return nil, rpctypes.ErrGRPCRoleNotFound
	}
	if r.Role == v3auth.Root { // whatever it was granted, it may do everything
		role.Permissions = []v3auth.Permission{{RangeEnd: []byte{0}, Read: true, Write: true}}
	}
	resp := &pb.AuthRoleGetResponse{Header: header}
	for _, p := range role.Permissions {
		kind := authpb.Permission_READWRITE
		if !p.Write {
			kind = authpb.Permission_READ
		} else if !p.Read {
			kind = authpb.Permission_WRITE
		}
		resp.Perm = append(resp.Perm, &authpb.Permission{PermType: kind, Key: p.Key, RangeEnd: p.RangeEnd})
	}
	return resp, nil
}
