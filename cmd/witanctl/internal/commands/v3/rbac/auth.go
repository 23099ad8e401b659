// Package rbac has etcdctl v3's commands for access control: user, role and auth.
// Package users has the commands of etcdctl v2.
package rbac

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
)

// root is the name of the user that must exist, and of the role that may do everything.
const root = "root"

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	none := cli.V3Args(0, 0)
	auth := &cobra.Command{Use: "auth", Short: "Turn v3 authentication on and off"}
	auth.AddCommand(&cobra.Command{
		Use: "enable", Short: "Turn v3 authentication on",
		Long: `Turn authentication on for the v3 API. The user root must already exist, and is
granted the root role if necessary. While only one API has authentication enabled,
its users and roles control access to the keys of both APIs; see "witanctl unify".`,
		Example: "  witanctl v3 user add root\n  witanctl v3 auth enable",
		PreRunE: none, RunE: toggle(app, true, "Authentication Enabled", enable),
	}, &cobra.Command{
		Use: "disable", Short: "Turn v3 authentication off", Example: "  witanctl -u root v3 auth disable",
		PreRunE: none, RunE: toggle(app, false, "Authentication Disabled", func(ctx context.Context, c *clientv3.Client) error {
			_, err := c.AuthDisable(ctx)
			return err
		}),
	}, &cobra.Command{
		Use: "status", Short: "Show whether v3 authentication is on", Example: "  witanctl v3 auth status",
		PreRunE: none, RunE: func(cmd *cobra.Command, args []string) error {
			enabled := true
			err := read(app, func(ctx context.Context, c pb.AuthClient, _ []string) (output.Result, error) {
				r, err := c.AuthStatus(ctx, &pb.AuthStatusRequest{})
				enabled = err != nil || r.Enabled
				return status(r), err
			})(cmd, args)
			if !enabled {
				otherapi.HintAuth(cmd.Context(), app, false)
			}
			return err
		},
	})
	return []*cobra.Command{userCommand(app), roleCommand(app), auth}
}

// request is a call of the service Auth, with the arguments of its command.
type request func(ctx context.Context, c pb.AuthClient, args []string) (output.Result, error)

// read returns a RunE that makes a request and prints its result.
func read(app *cli.App, r request) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		return output.Call(cmd, app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
			return r(ctx, clientv3.RetryAuthClient(c), args)
		})
	}
}

// change is read for a request that changes users or roles; see cli.App.WaitForServer.
func change(app *cli.App, r request) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		app.WaitForServer(cmd)
		return read(app, r)(cmd, args)
	}
}

// toggle prints its message in every output format, as etcdctl does.
func toggle(app *cli.App, enables bool, message string, call func(context.Context, *clientv3.Client) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		app.WaitForServer(cmd)
		if err := app.DoV3(cmd.Context(), call); err != nil {
			return err
		}
		defer otherapi.HintAuth(cmd.Context(), app, enables)
		return app.Printf("%s\n", message)
	}
}

func enable(ctx context.Context, c *clientv3.Client) error {
	if _, err := c.AuthEnable(ctx); !errors.Is(err, rpctypes.ErrRootRoleNotExist) {
		return err
	}
	if _, err := c.RoleAdd(ctx, root); err != nil && !errors.Is(err, rpctypes.ErrRoleAlreadyExist) {
		return err
	}
	if _, err := c.UserGrantRole(ctx, root, root); err != nil {
		return err
	}
	_, err := c.AuthEnable(ctx)
	return err
}

func status(r *pb.AuthStatusResponse) output.Result {
	result := output.Line(r, "Authentication Status: %t\nAuthRevision: %d", r.GetEnabled(), r.GetAuthRevision())
	result.Fields = func(p *output.Printer) {
		p.Header(r.Header)
		p.Field("Enabled", r.Enabled)
		p.Field("AuthRevision", r.AuthRevision)
	}
	return result
}

// names returns the Result of a response that is a list of users or roles.
func names(r output.Response, field string, list []string) output.Result {
	return output.Result{
		Message: r,
		Simple: func(p *output.Printer) {
			for _, name := range list {
				p.Linef("%s", p.Name(name))
			}
		},
		Fields: func(p *output.Printer) {
			p.Header(r.GetHeader())
			p.List(field, list)
		},
	}
}
