package users

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/account"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

type userCommands struct{ *cli.App }

func userCommand(app *cli.App) *cobra.Command {
	u, one := userCommands{app}, cli.PlainArgs(1, needUser)
	cmd := &cobra.Command{Use: "user", Short: "Manage users"}
	cmd.AddCommand(u.addCommand(), &cobra.Command{
		Use: "passwd USER", Short: "Change the password of a user", Example: "  witanctl -u root user passwd alice",
		PreRunE: one, RunE: func(cmd *cobra.Command, args []string) error {
			app.WaitForServer(cmd)
			return cli.Plain(u.setPassword(cmd.Context(), args[0], false))
		},
	}, &cobra.Command{
		Use: "list", Short: "List the users", Example: "  witanctl -u root user list",
		PreRunE: cli.PlainArgs(0, needNothing), RunE: app.PlainRun(inDirectory(app, u.list)),
	}, &cobra.Command{
		Use: "get USER", Short: "Show the roles of a user", Example: "  witanctl -u root user get alice",
		PreRunE: one, RunE: app.PlainRun(inDirectory(app, u.get)),
	}, &cobra.Command{
		Use: "remove USER", Short: "Remove a user", Example: "  witanctl -u root user remove alice",
		PreRunE: one, RunE: app.ChangeRun(inDirectory(app, u.remove)),
	},
		u.changeCommand("grant", "Grant roles to a user", u.grant),
		u.changeCommand("revoke", "Revoke roles from a user", u.revoke))
	return cmd
}

func (u userCommands) addCommand() *cobra.Command {
	var grants account.Grants
	cmd := &cobra.Command{
		Use:   "add USER[:PASSWORD]",
		Short: "Create a user, prompting for the password if you omit it",
		Long: `Create a user, prompting for the password if you omit it. The user name ends at
the first colon. If the user already exists, the command fails. Under the name
etcdctl, it replaces the password instead, as in etcd.

` + account.Help,
		Example: "  witanctl user add shop --read '/shop/*' --readwrite '/services/shop/*'\n  witanctl user add deploy < password.txt",
		PreRunE: cli.PlainArgs(1, needUser),
		RunE: func(cmd *cobra.Command, args []string) error {
			u.WaitForServer(cmd)
			if grants.Given() {
				return cli.Plain(u.addAccount(cmd.Context(), args[0], &grants))
			}
			return cli.Plain(u.setPassword(cmd.Context(), args[0], true))
		},
	}
	grants.Bind(cmd.Flags())
	return cmd
}

func (u userCommands) setPassword(ctx context.Context, arg string, create bool) error {
	c, err := u.Client(ctx)
	if err != nil {
		return err
	}
	d, err := directoryOf(ctx, u.App, c, nil)
	if err != nil {
		return err
	}
	// The server would create a user whose name is mistyped, and change the password of one that exists.
	users, err := d.Users(ctx)
	mayReplace := create && u.IsEtcdctl() // as in etcd
	if err != nil && !mayReplace {
		return err
	}
	name, password, given := strings.Cut(arg, ":")
	if given && hasUser(users, arg) {
		if create {
			return fmt.Errorf("the user %s exists, and this would set the password of the user %s; see 'witanctl user passwd'", arg, name)
		}
		name, given = arg, false
	}
	if !create && !hasUser(users, name) {
		otherapi.Found(ctx, false)
		return fmt.Errorf("there is no user %s; see 'witanctl user list'", name)
	}
	mustBeNew := create && !mayReplace
	if mustBeNew && hasUser(users, name) {
		return account.UserExists(u.Program(), name)
	}
	if !given {
		if password, err = u.AskNewPassword(ctx, "New password: "); err != nil {
			return err
		}
	}
	ctx, cancel := u.Bounded(ctx)
	defer cancel()
	if mustBeNew && !given { // the prompt may have been open for long
		if users, err = d.Users(ctx); err != nil {
			return err
		}
		if hasUser(users, name) {
			return account.UserExists(u.Program(), name)
		}
	}
	if err := d.SetUser(ctx, name, password); err != nil {
		return err
	}
	if given {
		adviseOnColon(u.App, name, password)
	}
	if !create {
		return u.Result(map[string]string{"user": name}, "Password updated")
	}
	adviseOnName(u.App, name)
	if hasUser(users, name) {
		warnf(u.App, "the user %s existed already; its password is replaced, and it keeps its roles", name)
	}
	if isV2(d) {
		defer otherapi.HintNewUser(ctx, u.App)
	}
	return u.Result(map[string]string{"user": name}, "User %s created", name)
}

func (u userCommands) list(ctx context.Context, d directory, _ []string) error {
	users, err := d.Users(ctx)
	otherapi.Found(ctx, err != nil || len(users) > 0)
	if err == nil && u.JSON() {
		return u.PrintJSON(append([]client.User{}, users...))
	}
	for _, user := range users {
		fmt.Fprintln(u.Stdout, u.Name(user.Name))
	}
	return err
}

func (u userCommands) get(ctx context.Context, d directory, args []string) error {
	user, err := d.User(ctx, args[0])
	if err != nil {
		return err
	}
	roles := make([]string, len(user.Roles)) // etcdctl prints one more space for each role
	for _, role := range user.Roles {
		roles = append(roles, role.Name)
	}
	return u.Result(user, "User: %s\nRoles: %s", user.Name, strings.Join(roles, " "))
}

func (u userCommands) remove(ctx context.Context, d directory, args []string) error {
	if err := d.RemoveUser(ctx, args[0]); err != nil {
		return err
	}
	return u.Result(map[string]string{"user": args[0]}, "User %s removed", args[0])
}

func (u userCommands) grant(ctx context.Context, d directory, user string, roles []string) error {
	if slices.Contains(roles, "") {
		return cli.Plainf("--roles has an empty name")
	}
	err := d.GrantRoles(ctx, user, roles...)
	if err == nil && isV2(d) { // v3 rejects a missing role
		adviseOnRoles(ctx, u.App, d, roles)
	}
	return err
}

func (u userCommands) revoke(ctx context.Context, d directory, user string, roles []string) error {
	return d.RevokeRoles(ctx, user, roles...)
}

func (u userCommands) changeCommand(verb, short string, change func(context.Context, directory, string, []string) error) *cobra.Command {
	var roles []string
	cmd := &cobra.Command{
		Use:     verb + " USER --roles ROLE[,ROLE...]",
		Short:   short,
		Example: "  witanctl -u root user " + verb + " alice --roles app,monitoring",
		PreRunE: cli.PlainArgs(1, needUser),
		RunE: u.ChangeRun(func(ctx context.Context, c *client.Client, args []string) error {
			if len(roles) == 0 {
				return cli.Plainf("No roles specified; please use `--roles`")
			}
			d, err := directoryOf(ctx, u.App, c, func() error { _, err := c.User(ctx, args[0]); return err })
			if err != nil {
				return err
			}
			if err := change(ctx, d, args[0], roles); err != nil {
				return err
			}
			return u.Result(map[string]string{"user": args[0]}, "User %s updated", args[0])
		}),
	}
	cmd.Flags().StringSliceVar(&roles, "roles", nil, "`names` of roles, separated by commas")
	return cmd
}
