package users

import (
	"context"
	"net/http"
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

// rootInV3Key is the context key by which followRoot tells directoryOf to use v3's users.
type rootInV3Key struct{}

// followRoot applies that rule to a v2 command.
func followRoot(app *cli.App, cmd *cobra.Command) {
	runAsV2 := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !app.IsEtcdctl() || app.APIChosen || mayBeForV2(app, cmd) {
			return runAsV2(cmd, args)
		}
		ctx := cmd.Context()
		if err := app.RememberPassword(ctx); err != nil {
			return cli.Plain(err)
		}
		var inV3 bool
		err := app.Do(ctx, func(ctx context.Context, c *client.Client) (err error) {
			inV3, err = belongsToV3(ctx, app, c, cmd.Name())
			return err
		})
		switch {
		case err != nil && !isRefusal(err):
			return cli.Plain(err)
		case !inV3:
			return runAsV2(cmd, args)
		}
		twin := cli.V3Twin(cmd)
		if twin == nil { // "role remove" must find the role of "role add"
			cmd.SetContext(context.WithValue(ctx, rootInV3Key{}, true))
			return runAsV2(cmd, args)
		}
		otherapi.Switched(ctx)
		return app.RunAsV3(ctx, twin, args)
	}
}

// mayBeForV2 reports whether a line may come from a script that gives v2 its own users beside those of v3. That holds
// for flags that etcdctl v3 lacks. It also holds for "user add", where a wrong guess would give somebody the v3 keys.
func mayBeForV2(app *cli.App, cmd *cobra.Command) bool {
	if app.Output != cli.FormatSimple {
		return true
	}
	if cmd.Parent().Name() == "auth" {
		return false
	}
	addsUser := cmd.Parent().Name() == "user" && cmd.Name() == "add"
	return addsUser || cli.GivenAs(cmd.Flags(), "username", "cert-file")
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
