package users

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

type userCommands struct{ *cli.App }

func userCommand(app *cli.App) *cobra.Command {
	u, one := userCommands{app}, cli.PlainArgs(1, needUser)
	cmd := &cobra.Command{Use: "user", Short: "Manage users"}
	cmd.AddCommand(&cobra.Command{
		Use: "add USER[:PASSWORD]", Short: "Create a user; a missing password is asked for",
		Example: "  witanctl user add alice\n  witanctl user add deploy < password.txt",
		PreRunE: one, RunE: func(cmd *cobra.Command, args []string) error {
			return cli.Plain(u.setPassword(cmd.Context(), args[0], true))
		},
	}, &cobra.Command{
		Use: "passwd USER", Short: "Change the password of a user", Example: "  witanctl -u root user passwd alice",
		PreRunE: one, RunE: func(cmd *cobra.Command, args []string) error {
			return cli.Plain(u.setPassword(cmd.Context(), args[0], false))
		},
	}, &cobra.Command{
		Use: "list", Short: "List the users", Example: "  witanctl -u root user list",
		PreRunE: cli.PlainArgs(0, needNothing), RunE: app.PlainRun(u.list),
	}, &cobra.Command{
		Use: "get USER", Short: "Show the roles of a user", Example: "  witanctl -u root user get alice",
		PreRunE: one, RunE: app.PlainRun(u.get),
	}, &cobra.Command{
		Use: "remove USER", Short: "Remove a user", Example: "  witanctl -u root user remove alice",
		PreRunE: one, RunE: app.PlainRun(u.remove),
	},
		u.changeCommand("grant", "Give roles to a user", (*client.Client).GrantRoles),
		u.changeCommand("revoke", "Take roles from a user", (*client.Client).RevokeRoles))
	return cmd
}

func (u userCommands) setPassword(ctx context.Context, arg string, create bool) error {
	c, err := u.Client(ctx)
	if err != nil {
		return err
	}
	name, password, given := strings.Cut(arg, ":")
	message := "User " + name + " created"
	if !create {
		// The server would create a user whose name is mistyped.
		users, err := c.Users(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(users, func(user client.User) bool { return user.Name == name }) {
			return fmt.Errorf("there is no user %s; see 'witanctl user list'", name)
		}
		message = "Password updated"
	}
	if !given {
		if password, err = u.AskPassword(ctx, "New password: "); err != nil {
			return err
		}
	}
	ctx, cancel := u.Bounded(ctx)
	defer cancel()
	if err := c.SetUser(ctx, name, password); err != nil {
		return err
	}
	return u.Result(map[string]string{"user": name}, "%s", message)
}

func (u userCommands) list(ctx context.Context, c *client.Client, _ []string) error {
	users, err := c.Users(ctx)
	if err == nil && u.JSON() {
		return u.PrintJSON(append([]client.User{}, users...))
	}
	for _, user := range users {
		fmt.Fprintln(u.Stdout, user.Name)
	}
	return err
}

func (u userCommands) get(ctx context.Context, c *client.Client, args []string) error {
	user, err := c.User(ctx, args[0])
	if err != nil {
		return err
	}
	roles := make([]string, len(user.Roles)) // etcdctl prints one more space for each role
	for _, role := range user.Roles {
		roles = append(roles, role.Name)
	}
	return u.Result(user, "User: %s\nRoles: %s", user.Name, strings.Join(roles, " "))
}

func (u userCommands) remove(ctx context.Context, c *client.Client, args []string) error {
	if err := c.RemoveUser(ctx, args[0]); err != nil {
		return err
	}
	return u.Result(map[string]string{"user": args[0]}, "User %s removed", args[0])
}

func (u userCommands) changeCommand(verb, short string, change func(*client.Client, context.Context, string, ...string) error) *cobra.Command {
	var roles []string
	cmd := &cobra.Command{
		Use:     verb + " USER --roles ROLE[,ROLE...]",
		Short:   short,
		Example: "  witanctl -u root user " + verb + " alice --roles app,monitoring",
		PreRunE: cli.PlainArgs(1, needUser),
		RunE: u.PlainRun(func(ctx context.Context, c *client.Client, args []string) error {
			if len(roles) == 0 {
				return cli.Plainf("No roles specified; please use `--roles`")
			}
			if err := change(c, ctx, args[0], roles...); err != nil {
				return err
			}
			return u.Result(map[string]string{"user": args[0]}, "User %s updated", args[0])
		}),
	}
	cmd.Flags().StringSliceVar(&roles, "roles", nil, "`names` of roles, separated by commas")
	return cmd
}
