package apiclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// bearer sends a token with each call.
type bearer string

func (b bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	if b == "" {
		return nil, nil
	}
	return map[string]string{rpctypes.TokenFieldNameGRPC: string(b)}, nil
}

func (bearer) RequireTransportSecurity() bool { return false }

// Denied reports whether err rejects the caller's token or permissions. It looks at the text too, because
// a cancelled watch and an answer in JSON have no gRPC status.
func Denied(err error) bool {
	if err == nil {
		return false
	}
	if code := status.Code(err); code == codes.PermissionDenied || code == codes.Unauthenticated {
		return true
	}
	rejections := []error{rpctypes.ErrPermissionDenied, rpctypes.ErrInvalidAuthToken, rpctypes.ErrUserEmpty, rpctypes.ErrAuthOldRevision}
	return slices.ContainsFunc(rejections, func(rejection error) bool { return strings.Contains(err.Error(), rejection.Error()) })
}

// Login returns a token.
func (c *V3) Login(ctx context.Context, user, password string) (string, error) {
	r, err := c.Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: password})
	if err != nil {
		return "", fmt.Errorf("log in as %s: %w", user, err)
	}
	return r.Token, nil
}

// AddUser makes a user with a role of the same name. It may be repeated after an error.
func (c *V3) AddUser(ctx context.Context, name, password string) error {
	_, err := c.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name})
	if err == nil || errors.Is(err, rpctypes.ErrGRPCRoleAlreadyExist) {
		_, err = c.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: password})
	}
	if err == nil || errors.Is(err, rpctypes.ErrGRPCUserAlreadyExist) {
		_, err = c.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: name})
	}
	if err != nil {
		return fmt.Errorf("add the user %s: %w", name, err)
	}
	return nil
}

// Permit gives a role access to the keys with a prefix.
func (c *V3) Permit(ctx context.Context, role string, access authpb.Permission_Type, prefix string) error {
	key, end := Prefix(prefix)
	_, err := c.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{
		Name: role, Perm: &authpb.Permission{PermType: access, Key: key, RangeEnd: end},
	})
	return err
}

// Forbid undoes Permit.
func (c *V3) Forbid(ctx context.Context, role, prefix string) error {
	key, end := Prefix(prefix)
	_, err := c.RoleRevokePermission(ctx, &pb.AuthRoleRevokePermissionRequest{Role: role, Key: key, RangeEnd: end})
	return err
}

// ForbidAll takes all permissions from a role.
func (c *V3) ForbidAll(ctx context.Context, role string) error {
	r, err := c.RoleGet(ctx, &pb.AuthRoleGetRequest{Role: role})
	for _, p := range r.GetPerm() {
		err = errors.Join(err, c.Forbid(ctx, role, string(p.Key)))
	}
	return err
}
