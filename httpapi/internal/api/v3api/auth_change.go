package v3api

import (
	"context"
	"encoding/base64"
	"errors"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
)

var errBadHash = status.Error(codes.InvalidArgument, "hashedPassword must be a hash of bcrypt in base64")

// commandOf returns the change that a request asks for, without a hash. It is nil for other requests.
func commandOf(req any) *v3auth.Command {
	switch r := req.(type) {
	case *pb.AuthEnableRequest:
		return &v3auth.Command{Op: v3auth.OpEnable}
	case *pb.AuthDisableRequest:
		return &v3auth.Command{Op: v3auth.OpDisable}
	case *pb.AuthUserAddRequest:
		return &v3auth.Command{Op: v3auth.OpAddUser, User: r.Name}
	case *pb.AuthUserDeleteRequest:
		return &v3auth.Command{Op: v3auth.OpDeleteUser, User: r.Name}
	case *pb.AuthUserChangePasswordRequest:
		return &v3auth.Command{Op: v3auth.OpChangePassword, User: r.Name}
	case *pb.AuthUserGrantRoleRequest:
		return &v3auth.Command{Op: v3auth.OpGrantRole, User: r.User, Role: r.Role}
	case *pb.AuthUserRevokeRoleRequest:
		return &v3auth.Command{Op: v3auth.OpRevokeRole, User: r.Name, Role: r.Role}
	case *pb.AuthRoleAddRequest:
		return &v3auth.Command{Op: v3auth.OpAddRole, Role: r.Name}
	case *pb.AuthRoleDeleteRequest:
		return &v3auth.Command{Op: v3auth.OpDeleteRole, Role: r.Role}
	case *pb.AuthRoleGrantPermissionRequest:
		kind := r.Perm.GetPermType()
		both := kind == authpb.Permission_READWRITE
		return &v3auth.Command{Op: v3auth.OpGrantPermission, Role: r.Name, Permission: v3auth.Permission{
			Key: r.Perm.GetKey(), RangeEnd: r.Perm.GetRangeEnd(),
			Read: both || kind == authpb.Permission_READ, Write: both || kind == authpb.Permission_WRITE,
		}}
	case *pb.AuthRoleRevokePermissionRequest:
		return &v3auth.Command{Op: v3auth.OpRevokePermission, Role: r.Role, Permission: v3auth.Permission{Key: r.Key, RangeEnd: r.RangeEnd}}
	}
	return nil
}

// passwordRequest is a request that can set a password.
type passwordRequest interface {
	GetPassword() string
	GetHashedPassword() string
}

// newPasswordOf returns req if it sets a password, or nil.
func newPasswordOf(req any) passwordRequest {
	switch r := req.(type) {
	case *pb.AuthUserAddRequest:
		if !r.Options.GetNoPassword() {
			return r
		}
	case *pb.AuthUserChangePasswordRequest:
		if r.Password != "" || r.HashedPassword != "" { // otherwise no password is accepted any more, as in etcd
			return r
		}
	}
	return nil
}

// hashOf returns the hash to store for a request. The same password keeps the hash of the user, and so its streams.
func (s authService) hashOf(ctx context.Context, user string, r passwordRequest) (string, error) {
	if r.GetPassword() == "" && r.GetHashedPassword() != "" {
		const hashBytes = 60
		hash, err := base64.StdEncoding.DecodeString(r.GetHashedPassword())
		if _, costErr := bcrypt.Cost(hash); err != nil || costErr != nil || len(hash) > hashBytes {
			return "", errBadHash
		}
		return string(hash), nil
	}
	t, err := s.member.FlatAuth(ctx)
	if err != nil {
		return "", err
	}
	hash, err := s.config.Passwords.Rehash(ctx, r.GetPassword(), t.Users[user].Hash)
	if errors.Is(err, password.ErrUnusable) {
		return "", status.Error(codes.InvalidArgument, err.Error())
	}
	return hash, err
}

// callerKey is the context key of the *access.V3Caller of a method for root.
type callerKey struct{}

// change makes the change that req asks for, if the caller is root under the very table that it changes.
func (s authService) change(ctx context.Context, req any) (*pb.ResponseHeader, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	cmd := commandOf(req)
	if r := newPasswordOf(req); r != nil {
		if cmd.Hash, err = s.hashOf(ctx, cmd.User, r); err != nil {
			return nil, err
		}
	}
	caller := ctx.Value(callerKey{}).(*access.V3Caller)
	after, err := s.member.ChangeFlatAuth(ctx, cmd, caller.MayChange)
	if after != nil {
		change := describeChange(req)
		s.config.Logger.Info().Func(access.Sender(access.RequestOf(ctx))).Str("api", access.V3).Str("change", change.Op).
			Str("name", change.Name).Str("by", caller.Name()).Interface("details", change).Msg("users and roles were changed")
	}
	return space.Header(), err
}

func (s authService) AuthEnable(ctx context.Context, r *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthEnableResponse{Header: header}, err
}

func (s authService) AuthDisable(ctx context.Context, r *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthDisableResponse{Header: header}, err
}

func (s authService) UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (*pb.AuthUserAddResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthUserAddResponse{Header: header}, err
}

func (s authService) UserDelete(ctx context.Context, r *pb.AuthUserDeleteRequest) (*pb.AuthUserDeleteResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthUserDeleteResponse{Header: header}, err
}

func (s authService) UserChangePassword(ctx context.Context, r *pb.AuthUserChangePasswordRequest) (*pb.AuthUserChangePasswordResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthUserChangePasswordResponse{Header: header}, err
}

func (s authService) UserGrantRole(ctx context.Context, r *pb.AuthUserGrantRoleRequest) (*pb.AuthUserGrantRoleResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthUserGrantRoleResponse{Header: header}, err
}

func (s authService) UserRevokeRole(ctx context.Context, r *pb.AuthUserRevokeRoleRequest) (*pb.AuthUserRevokeRoleResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthUserRevokeRoleResponse{Header: header}, err
}

func (s authService) RoleAdd(ctx context.Context, r *pb.AuthRoleAddRequest) (*pb.AuthRoleAddResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthRoleAddResponse{Header: header}, err
}

func (s authService) RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthRoleDeleteResponse{Header: header}, err
}

func (s authService) RoleGrantPermission(ctx context.Context, r *pb.AuthRoleGrantPermissionRequest) (*pb.AuthRoleGrantPermissionResponse, error) {
	if r.Perm == nil {
		return nil, rpctypes.ErrGRPCPermissionNotGiven
	}
	header, err := s.change(ctx, r)
	return &pb.AuthRoleGrantPermissionResponse{Header: header}, err
}

func (s authService) RoleRevokePermission(ctx context.Context, r *pb.AuthRoleRevokePermissionRequest) (*pb.AuthRoleRevokePermissionResponse, error) {
	header, err := s.change(ctx, r)
	return &pb.AuthRoleRevokePermissionResponse{Header: header}, err
}
