// Package users has etcdctl's commands for access control: user, role and auth
// (docs/internals/v2-contract.md §6.6). They also manage the users of v3; see directoryOf.
package users

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/openapi/client"
)

// etcdctl's messages for a wrong number of arguments.
const (
	needNothing = "No arguments accepted"
	needUser    = "Please provide a username"
	needRole    = "Please provide a role name"
)

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	auth := &cobra.Command{Use: "auth", Short: "Turn authentication on and off"}
	auth.AddCommand(&cobra.Command{
		Use:   "enable",
		Short: "Turn authentication on",
		Long: `Turn authentication on. The user root must already exist. Requests without
credentials then have the role guest. If that role does not exist, it is created
without permissions, unless the members run with another --auth-guest.

If authentication is off in the v3 API, the v2 users and roles also control access
to v3 keys; see "witanctl unify".

If a member is down, the command takes about 7 seconds and prints a warning that
names the member.`,
		Example: "  witanctl user add root\n  witanctl auth enable",
		PreRunE: cli.PlainArgs(0, needNothing),
		RunE:    setAuth(app, true, "Authentication Enabled"),
	}, &cobra.Command{
		Use:     "disable",
		Short:   "Turn authentication off",
		Example: "  witanctl -u root auth disable",
		PreRunE: cli.PlainArgs(0, needNothing),
		RunE:    setAuth(app, false, "Authentication Disabled"),
	}, authStatusCommand(app))
	user, role := userCommand(app), roleCommand(app)
	for _, cmd := range slices.Concat(user.Commands(), role.Commands(), auth.Commands()) {
		followRoot(app, cmd)
	}
	return []*cobra.Command{user, role, auth, unifyCommand(app)}
}

func setAuth(app *cli.App, enabled bool, message string) func(*cobra.Command, []string) error {
	return app.ChangeRun(inDirectory(app, func(ctx context.Context, d directory, _ []string) error {
		if err := d.SetAuthEnabled(ctx, enabled); isUnconfirmed(err) {
			warnf(app, "%v", err)
		} else if err != nil {
			return err
		}
		defer otherapi.HintAuth(ctx, app, enabled)
		return app.Result(map[string]bool{"enabled": enabled}, "%s", message)
	}))
}

// isUnconfirmed reports whether err says that auth is enabled, though a member is down.
func isUnconfirmed(err error) bool {
	response, ok := errors.AsType[*client.Error](err)
	return ok && response.Status == http.StatusConflict && strings.Contains(response.Message, apierror.PhraseAuthUnconfirmed)
}

func authStatusCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Aliases: []string{"whoami"},
		Short:   "Show whether authentication is on, who you are and what you may do",
		Example: "  witanctl -u alice auth status",
		Args:    cobra.NoArgs,
		RunE: app.PlainRun(func(ctx context.Context, c *client.Client, _ []string) error {
			me, err := whoAmI(ctx, c)
			if err != nil {
				return err
			}
			if me.ClusterKey && me.GuardedBy != "" && !app.APIChosen {
				me.Enabled = true
				otherapi.Switched(ctx)
			}
			if !me.Enabled {
				defer otherapi.HintAuth(ctx, app, false)
				return app.Result(me, "Authentication Disabled")
			}
			return app.Result(me, "Authentication Enabled\nUser: %s\nRoles: %s\n%s",
				cmp.Or(me.User, "(none)"), strings.Join(me.Roles, " "), formatPermissions(me.Permissions))
		}),
	}
}
