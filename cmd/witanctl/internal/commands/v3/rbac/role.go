package rbac

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/internal/keyrange"
)

type permissions struct {
	app        *cli.App
	rangeFlags cli.V3Range
}

func roleCommand(app *cli.App) *cobra.Command {
	p, one := &permissions{app: app}, cli.V3Args(1, 1)
	grant := &cobra.Command{
		Use: "grant-permission ROLE read|write|readwrite KEY [RANGE_END]", Short: "Grant a v3 role access to a key or a range",
		Example: "  witanctl -u root role grant-permission app readwrite --prefix /app/", PreRunE: cli.V3Args(3, 4), RunE: p.grant,
	}
	revoke := &cobra.Command{
		Use: "revoke-permission ROLE KEY [RANGE_END]", Short: "Revoke a v3 role's access to a key or a range, specified as it was granted",
		Example: "  witanctl -u root role revoke-permission app --prefix /app/", PreRunE: cli.V3Args(2, 3), RunE: p.revoke,
	}
	p.rangeFlags.Bind(grant.Flags())
	p.rangeFlags.Bind(revoke.Flags())
	cmd := &cobra.Command{Use: "role", Short: "Manage v3 roles"}
	cmd.AddCommand(grant, revoke, &cobra.Command{
		Use: "add ROLE", Short: "Create a v3 role", Example: "  witanctl -u root v3 role add app",
		PreRunE: one, RunE: change(app, addRole),
	}, &cobra.Command{
		Use: "delete ROLE", Short: "Remove a v3 role", Example: "  witanctl -u root role delete app",
		PreRunE: one, RunE: change(app, deleteRole),
	}, &cobra.Command{
		Use: "get ROLE", Short: "Show the permissions of a v3 role", Example: "  witanctl -u root v3 role get app",
		PreRunE: one, RunE: read(app, getRole),
	}, &cobra.Command{
		Use: "list", Short: "List the v3 roles", Example: "  witanctl -u root v3 role list",
		PreRunE: cli.V3Args(0, 0), RunE: read(app, listRoles),
	})
	return cmd
}

func addRole(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error) {
	r, err := c.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: args[0]})
	return output.Line(r, "Role %s created", args[0]), err
}

func deleteRole(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error) {
	r, err := c.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: args[0]})
	return output.Line(r, "Role %s deleted", args[0]), err
}

func listRoles(ctx context.Context, c pb.AuthClient, _ []string) (output.Result, error) {
	r, err := c.RoleList(ctx, &pb.AuthRoleListRequest{})
	otherapi.Found(ctx, err != nil || len(r.Roles) > 0)
	return names(r, "Roles", r.GetRoles()), err
}

func getRole(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error) {
	r, err := c.RoleGet(ctx, &pb.AuthRoleGetRequest{Role: args[0]})
	shown := r.GetPerm()
	if args[0] == root && len(shown) == 0 {
		shown = []*authpb.Permission{{PermType: authpb.Permission_READWRITE, RangeEnd: []byte{0}}}
	}
	list := func(p *output.Printer, title string, kind authpb.Permission_Type) {
		p.Linef("%s", title)
		for _, perm := range shown {
			if perm.PermType == kind || perm.PermType == authpb.Permission_READWRITE {
				p.Linef("\t%s", p.Name(describeGrant(perm.Key, perm.RangeEnd)))
			}
		}
	}
	return output.Result{
		Message: r,
		Simple: func(p *output.Printer) {
			p.Linef("Role %s", p.Name(args[0]))
			list(p, "KV Read:", authpb.Permission_READ)
			list(p, "KV Write:", authpb.Permission_WRITE)
		},
		Fields: func(p *output.Printer) {
			p.Header(r.Header)
			for _, perm := range r.Perm {
				p.Linef(`"PermType" :  %s`, perm.PermType) // the second space is etcdctl's
				p.Field("Key", perm.Key)
				p.Field("RangeEnd", perm.RangeEnd)
			}
		},
	}, err
}

func describeRange(key, end []byte) string {
	if keyrange.IsOpen(end) {
		return fmt.Sprintf("[%s, <open ended>", key)
	}
	return fmt.Sprintf("[%s, %s)", key, end)
}

func describeGrant(key, end []byte) string {
	switch _, prefixEnd := keyrange.PrefixRequest(key); {
	case len(end) == 0:
		return string(key)
	case len(key) > 0 && bytes.Equal(end, prefixEnd):
		return fmt.Sprintf("%s (prefix %s)", describeRange(key, end), key)
	}
	return describeRange(key, end)
}

// keyRange is V3Range.Range with the lowest key for an empty one, which a permission cannot have.
func (p *permissions) keyRange(args []string) (key, end []byte, _ error) {
	from, to, err := p.rangeFlags.Range(args)
	return keyrange.KeyOrLowest([]byte(from)), []byte(to), err
}

func (p *permissions) grant(cmd *cobra.Command, args []string) error {
	kind, known := authpb.Permission_Type_value[strings.ToUpper(args[1])]
	if !known {
		return cli.BadArgsf("invalid permission type %q; give read, write or readwrite", args[1])
	}
	key, end, err := p.keyRange(args[2:])
	if err != nil {
		return err
	}
	if prefix, star := strings.CutSuffix(args[2], "*"); star {
		what := map[bool]string{true: "one key", false: "taken literally"}[len(end) == 0]
		p.app.Warnf("Warning: * is no wildcard here, so %q is %s; for the keys below it, give --prefix %s", args[2], what, cli.ShellQuote(prefix))
	}
	return change(p.app, func(ctx context.Context, c pb.AuthClient, _ []string) (output.Result, error) {
		perm := &authpb.Permission{PermType: authpb.Permission_Type(kind), Key: key, RangeEnd: end}
		r, err := c.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: args[0], Perm: perm})
		return output.Line(r, "Role %s updated", args[0]), err
	})(cmd, args)
}

func (p *permissions) revoke(cmd *cobra.Command, args []string) error {
	key, end, err := p.keyRange(args[1:])
	if err != nil {
		return err
	}
	what := "key " + args[1]
	if len(end) > 0 {
		what = "range " + describeRange([]byte(args[1]), end)
	}
	return change(p.app, func(ctx context.Context, c pb.AuthClient, _ []string) (output.Result, error) {
		r, err := c.RoleRevokePermission(ctx, &pb.AuthRoleRevokePermissionRequest{Role: args[0], Key: key, RangeEnd: end})
		return output.Line(r, "Permission of %s is revoked from role %s", what, args[0]), err
	})(cmd, args)
}
