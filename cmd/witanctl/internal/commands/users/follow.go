package users

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

// A script for etcdctl 3.4 or later selects no API. It mixes lines that only v3 has, such as "user add root
// --new-user-password", with lines that both APIs have, such as "auth enable" and "role add". All of them must reach
// the same users, so the second kind follows the user root: if only v3 has one, they run as v3.
//
// A script for v2 selects no API either, and its "role add" looks the same. Its other lines never follow root, and fail
// if they need such a role. The role guest never follows at all: a script may only add it, and if v2 lacked it,
// "auth enable" with --auth-guest=all would create a guest who may write every key.

// chooseV2 is the cure for a v2 script whose line has followed root.
const chooseV2 = "set ETCDCTL_API=2 for the whole script if it was written for v2"

// followRoot applies those rules to a v2 command.
func followRoot(app *cli.App, cmd *cobra.Command) {
	runAsV2 := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		twin := cli.V3Twin(cmd)
		onlyV2 := twin == nil
		staysInV2 := !onlyV2 && mayBeForV2(app, cmd, args)
		if !app.IsEtcdctl() || app.APIChosen || staysInV2 {
			return runAsV2(cmd, args)
		}
		ctx := cmd.Context()
		if err := app.RememberPassword(ctx); err != nil {
			return cli.Plain(err)
		}
		var inV3 bool
		err := app.Do(ctx, func(ctx context.Context, c *client.Client) (err error) {
			if onlyV2 {
				return rejectStrayRoles(ctx, app, c, cmd, args)
			}
			inV3, err = belongsToV3(ctx, app, c, cmd.Name())
			return err
		})
		switch {
		case err != nil && !isRefusal(err):
			return cli.Plain(err)
		case !inV3:
			return runAsV2(cmd, args)
		}
		otherapi.Switched(ctx)
		if err := app.RunAsV3(ctx, twin, args); err != nil {
			return cli.WithHint(err, "v3 is used, because only v3 has a user root; "+chooseV2)
		}
		return nil
	}
}

// mayBeForV2 reports whether a line that both APIs have may come from a script that gives v2 its own users beside those
// of v3. That includes "user add", where a wrong guess would give somebody the v3 keys.
func mayBeForV2(app *cli.App, cmd *cobra.Command, args []string) bool {
	switch cmd.Parent().Name() {
	case "auth":
		return app.Output != cli.FormatSimple
	case "user":
		return cmd.Name() == "add" || hasV2Flags(app, cmd)
	}
	return slices.Contains(args, "guest") || hasV2Flags(app, cmd)
}

// hasV2Flags reports whether a line has flags that etcdctl v3 lacks.
func hasV2Flags(app *cli.App, cmd *cobra.Command) bool {
	return app.Output != cli.FormatSimple || cli.GivenAs(cmd.Flags(), "username", "cert-file")
}

// rejectStrayRoles fails if a line that only v2 has names a role as "role add" leaves it after following root: missing
// in v2, and without permissions in v3. Otherwise "user grant" would only warn, and directoryOf could turn to v3.
func rejectStrayRoles(ctx context.Context, app *cli.App, c *client.Client, cmd *cobra.Command, args []string) error {
	roles, _ := cmd.Flags().GetStringSlice("roles") // only "user grant" and "user revoke" have the flag
	if cmd.Parent().Name() == "role" {
		roles = args
	}
	me, err := whoAmI(ctx, c)
	// A script with such flags or such a variable has chosen the API of "role add", and may rely on directoryOf.
	choseAPI := hasV2Flags(app, cmd) || app.EtcdctlAPI() != 0
	if err != nil || me.ClusterKey || (choseAPI && me.GuardedBy != "") {
		return err
	}
	for _, role := range roles {
		if _, err := c.Role(ctx, role); statusOf(err) != http.StatusNotFound {
			continue
		}
		if granted, err := (v3Directory{client: c}).permissionsOf(ctx, role); err == nil && len(granted) == 0 {
			otherapi.Switched(ctx) // the usual hint would advise v3
			return cli.Plainf("The role %s exists only in v3, where 'role add' puts it if only v3 has a user root. This line is for v2; %s.", role, chooseV2)
		}
	}
	return nil
}

// belongsToV3 asks the cluster whether the command with this name must run as v3.
func belongsToV3(ctx context.Context, app *cli.App, c *client.Client, command string) (bool, error) {
	v2, err := whoAmI(ctx, c)
	if err != nil || v2.Enabled || v2.ClusterKey { // directoryOf handles a cluster key
		return false, err
	}
	var v3 struct{ Enabled bool }
	if err := c.Call(ctx, http.MethodGet, "/v3/auth/whoami", nil, &v3); err != nil {
		return false, err
	}
	if command == "status" || command == "disable" {
		return v3.Enabled, nil
	}
	users, err := c.Users(ctx)
	if err != nil && !isRefusal(err) { // a caller who is refused here can do nothing else in v2 either
		return false, err
	}
	// Any user of v2 shows that a script is preparing that API, but enabling it would fail without root.
	if hasUser(users, "root") || len(users) > 0 && command != "enable" {
		return false, nil
	}
	return v3.Enabled || hasV3Root(ctx, app), nil
}

// hasV3Root uses gRPC, because v3's JSON API can be turned off. It is false after any failure, so that a v2 script
// still works behind a proxy without gRPC.
func hasV3Root(ctx context.Context, app *cli.App) bool {
	ctx, cancel := context.WithTimeout(ctx, max(app.Connection.Timeout, time.Second))
	defer cancel()
	return app.Anonymous().DoV3(ctx, func(ctx context.Context, c *clientv3.Client) error {
		_, err := c.UserGet(ctx, "root")
		return err
	}) == nil
}
