package rbac

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cmd/witanctl/internal/account"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
)

type users struct {
	app                             *cli.App
	password                        string
	interactive, noPassword, detail bool
	grants                          account.Grants
}

func userCommand(app *cli.App) *cobra.Command {
	u, one, two := &users{app: app}, cli.V3Args(1, 1), cli.V3Args(2, 2)
	add := &cobra.Command{
		Use: "add USER[:PASSWORD]", Short: "Create a v3 user, prompting for the password if you omit it",
		Long:    "Create a v3 user, prompting for the password if you omit it.\n\n" + account.Help,
		Example: "  witanctl v3 user add shop --read 'shop/*' --readwrite '/services/shop/*'\n  witanctl v3 user add deploy --interactive=false < password.txt",
		PreRunE: one, RunE: u.add,
	}
	u.grants.Bind(add.Flags())
	add.Flags().StringVar(&u.password, "new-user-password", "", "the new user's `password`; with this flag, the user name may contain a colon")
	add.Flags().BoolVar(&u.noPassword, "no-password", false, "create a user without a password, who is identified by the common name of a client certificate")
	passwd := &cobra.Command{
		Use: "passwd USER", Short: "Change the password of a v3 user", Example: "  witanctl -u root v3 user passwd alice",
		PreRunE: one, RunE: u.passwd,
	}
	for _, cmd := range []*cobra.Command{add, passwd} {
		cmd.Flags().BoolVar(&u.interactive, "interactive", true, "prompt for the password twice; if false, read it from the first line of standard input")
	}
	get := &cobra.Command{
		Use: "get USER", Short: "Show the roles of a v3 user", Example: "  witanctl -u root v3 user get --detail alice",
		PreRunE: one, RunE: read(app, u.get),
	}
	get.Flags().BoolVar(&u.detail, "detail", false, "show what each role permits")
	cmd := &cobra.Command{Use: "user", Short: "Manage v3 users"}
	cmd.AddCommand(add, passwd, get, &cobra.Command{
		Use: "list", Short: "List the v3 users", Example: "  witanctl -u root v3 user list",
		PreRunE: cli.V3Args(0, 0), RunE: read(app, listUsers),
	}, &cobra.Command{
		Use: "delete USER", Short: "Remove a v3 user", Example: "  witanctl -u root user delete alice",
		PreRunE: one, RunE: change(app, deleteUser),
	}, &cobra.Command{
		Use: "grant-role USER ROLE", Short: "Grant a role to a v3 user", Example: "  witanctl -u root user grant-role alice app",
		PreRunE: two, RunE: change(app, grantRole),
	}, &cobra.Command{
		Use: "revoke-role USER ROLE", Short: "Revoke a role from a v3 user", Example: "  witanctl -u root user revoke-role alice app",
		PreRunE: two, RunE: change(app, revokeRole),
	})
	return cmd
}

func (u *users) add(cmd *cobra.Command, args []string) (err error) {
	name, password := args[0], u.password
	if u.noPassword && password != "" {
		return cli.BadArgsf("--no-password and --new-user-password exclude each other")
	}
	given := u.noPassword || password != ""
	if !given {
		if name, password, given = strings.Cut(name, ":"); name == "" {
			return cli.BadArgsf("empty user name is not allowed")
		}
	}
	if u.grants.Given() {
		if err := u.grants.Validate(name); err != nil {
			return cli.BadArgsf("%v", err)
		}
	}
	if !given {
		if password, err = u.askPassword(cmd.Context(), name); err != nil {
			return err
		}
	}
	if u.grants.Given() && !u.noPassword && password == "" {
		return cli.BadArgsf("empty password")
	}
	err = change(u.app, func(ctx context.Context, c pb.AuthClient, _ []string) (output.Result, error) {
		if u.grants.Given() {
			return u.addAccount(ctx, c, name, password)
		}
		r, err := c.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: password, Options: &authpb.UserAddOptions{NoPassword: u.noPassword}})
		return output.Line(r, "User %s created", name), err
	})(cmd, args)
	if err == nil {
		otherapi.HintNewUser(cmd.Context(), u.app)
	}
	return err
}

func (u *users) passwd(cmd *cobra.Command, args []string) error {
	password, err := u.askPassword(cmd.Context(), args[0])
	if err != nil {
		return err
	}
	return change(u.app, func(ctx context.Context, c pb.AuthClient, _ []string) (output.Result, error) {
		r, err := c.UserChangePassword(ctx, &pb.AuthUserChangePasswordRequest{Name: args[0], Password: password})
		return output.Line(r, "Password updated"), err
	})(cmd, args)
}

// askPassword asks for the caller's own password first. A pipe need not repeat the new one.
func (u *users) askPassword(ctx context.Context, name string) (string, error) {
	if err := u.app.AskCredentials(ctx); err != nil {
		return "", err
	}
	password, err := u.app.AskNewPassword(ctx, fmt.Sprintf("Password of %s: ", name))
	if err == nil && password == "" {
		err = cli.BadArgsf("empty password")
	}
	if err != nil || !u.interactive {
		return password, err
	}
	again, err := u.app.AskNewPassword(ctx, fmt.Sprintf("Type password of %s again for confirmation: ", name))
	if err == nil && again != password && (again != "" || cli.IsTerminal(u.app.Stdin)) {
		err = cli.BadArgsf("given passwords are different")
	}
	return password, err
}

func (u *users) get(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error) {
	r, err := c.UserGet(ctx, &pb.AuthUserGetRequest{Name: args[0]})
	if err != nil {
		return output.Result{}, err
	}
	if u.detail {
		return u.details(ctx, c, args[0], r)
	}
	result := names(r, "Roles", r.Roles)
	result.Simple = func(p *output.Printer) {
		line := "Roles:"
		for _, role := range r.Roles {
			line += " " + p.Name(role)
		}
		p.Linef("User: %s\n%s", p.Name(args[0]), line)
	}
	return result, nil
}

// details prints the user's name as text in every format, and then each role, as etcdctl does.
func (u *users) details(ctx context.Context, c pb.AuthClient, name string, user *pb.AuthUserGetResponse) (output.Result, error) {
	var roles []output.Result
	for _, role := range user.Roles {
		result, err := getRole(ctx, c, []string{role})
		if err != nil {
			return output.Result{}, fmt.Errorf("role %q: %w", role, err)
		}
		roles = append(roles, result)
	}
	return output.Sections("User: "+u.app.Name(name), roles), nil
}

func listUsers(ctx context.Context, c pb.AuthClient, _ []string) (output.Result, error) {
	r, err := c.UserList(ctx, &pb.AuthUserListRequest{})
	otherapi.Found(ctx, err != nil || len(r.Users) > 0)
	return names(r, "Users", r.GetUsers()), err
}

func deleteUser(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error) {
	r, err := c.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: args[0]})
	return output.Line(r, "User %s deleted", args[0]), err
}

func grantRole(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error) {
	r, err := c.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: args[0], Role: args[1]})
	return output.Line(r, "Role %s is granted to user %s", args[1], args[0]), err
}

func revokeRole(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error) {
	r, err := c.UserRevokeRole(ctx, &pb.AuthUserRevokeRoleRequest{Name: args[0], Role: args[1]})
	return output.Line(r, "Role %s is revoked from user %s", args[1], args[0]), err
}
