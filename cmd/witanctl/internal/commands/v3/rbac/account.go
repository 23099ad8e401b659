package rbac

import (
	"context"
	"slices"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cmd/witanctl/internal/account"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/openapi/client"
)

// addAccount is the request of "user add" with --read or --readwrite.
func (u *users) addAccount(ctx context.Context, c pb.AuthClient, name, password string) (output.Result, error) {
	d := &accounts{client: c, noPassword: u.noPassword}
	a := account.Account{Name: name, Grants: &u.grants, Program: u.app.Program()}
	if err := a.Create(ctx, d, password); err != nil {
		return output.Result{}, err
	}
	u.grants.Advise(u.app)
	return output.Line(d.added, "Role %s created\nUser %[1]s created", name), nil
}

// accounts is an account.Directory over gRPC.
type accounts struct {
	client     pb.AuthClient
	noPassword bool
	added      *pb.AuthUserAddResponse // for the output formats that print a response
}

func (a *accounts) Has(ctx context.Context, name string) (user, role bool, _ error) {
	users, err := a.client.UserList(ctx, &pb.AuthUserListRequest{})
	if err != nil {
		return false, false, err
	}
	roles, err := a.client.RoleList(ctx, &pb.AuthRoleListRequest{})
	return slices.Contains(users.Users, name), slices.Contains(roles.GetRoles(), name), err
}

func (a *accounts) AddRole(ctx context.Context, name string) error {
	_, err := a.client.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name})
	return err
}

func (a *accounts) GrantAccess(ctx context.Context, role string, access client.Access) error {
	for _, pattern := range access.Read {
		perm := &authpb.Permission{PermType: authpb.Permission_READ}
		if slices.Contains(access.Write, pattern) {
			perm.PermType = authpb.Permission_READWRITE
		}
		perm.Key, perm.RangeEnd = keyrange.PatternRequest(pattern)
		if _, err := a.client.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: role, Perm: perm}); err != nil {
			return err
		}
	}
	return nil
}

func (a *accounts) AddUser(ctx context.Context, name, password string) (err error) {
	a.added, err = a.client.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: password, Options: &authpb.UserAddOptions{NoPassword: a.noPassword}})
	if err != nil {
		return err
	}
	_, err = a.client.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: name})
	return err
}

func (a *accounts) RemoveUser(ctx context.Context, name string) error {
	_, err := a.client.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: name})
	return err
}

func (a *accounts) RemoveRole(ctx context.Context, name string) error {
	_, err := a.client.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: name})
	return err
}
