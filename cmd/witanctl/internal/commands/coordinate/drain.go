package coordinate

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

func drainCommand(app *cli.App) *cobra.Command {
	var req service.DrainRequest
	cmd := &cobra.Command{
		Use:   "drain HOST",
		Short: "Stop the traffic to all instances on a host",
		Long: `Give weight 0 to every instance that is registered with HOST, including those that
are down or register later. The drain outlasts restarts and reboots, until you run
"witanctl undrain HOST". HOST is compared as text with the host in each address.

Without --force, drain refuses if no instance has that host, or if a service would
have no serving instance left. It cannot change instances of the v3 API: if any
serve on HOST, it drains the others, names them and fails.

You need write access to /services/*.`,
		Example: "  witanctl drain 10.0.0.5 --reason 'new kernel'",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := service.CheckReason(req.Reason); err != nil {
				return cli.Usagef("%v", err)
			}
			return changeDrain(cmd.Context(), app, http.MethodPut, args[0], req)
		},
	}
	cmd.Flags().StringVar(&req.Reason, "reason", "", "why the host is drained, as `TEXT` for other operators")
	cmd.Flags().BoolVar(&req.Force, "force", false, "drain even if nothing matches, or a service would have no serving instance")
	return cmd
}

func undrainCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "undrain HOST",
		Short: "End the drain of a host",
		Long: `Give the instances on HOST the weights that they would have without its drain. An
instance that was drained with "witanctl weight" stays drained.`,
		Example: "  witanctl undrain 10.0.0.5",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeDrain(cmd.Context(), app, http.MethodDelete, args[0], nil)
		},
	}
}

func changeDrain(ctx context.Context, app *cli.App, method, host string, body any) error {
	if err := service.CheckHost(host); err != nil {
		return cli.Usagef("%v", err)
	}
	return app.Do(ctx, func(ctx context.Context, c *client.Client) error {
		var result service.DrainResult
		if err := c.Call(ctx, method, "/v2/drains/"+url.PathEscape(host), body, &result); err != nil {
			return explainDrain(err)
		}
		if app.JSON() {
			return app.PrintJSON(result)
		}
		summary := "Drained %s, with %s.\n"
		if method == http.MethodDelete {
			summary = "Ended the drain of %s, with %s.\n"
		}
		if err := app.Printf(summary, host, cli.Count(len(result.Instances), "instance")); err != nil || len(result.Instances) == 0 {
			return err
		}
		table := app.Table("SERVICE", "ADDRESS", "STATE")
		for _, in := range result.Instances {
			state := "up"
			if in.Down {
				state = "down"
			} else if method == http.MethodPut || in.Weight == 0 {
				state = "drained"
			}
			table.Row(cli.Printable(in.Service), cli.Printable(in.Address), state)
		}
		return table.Flush()
	})
}

// explainDrain returns a refusal of the route in the command's terms.
func explainDrain(err error) error {
	e, ok := errors.AsType[*client.Error](err)
	switch {
	case !ok:
		return err
	case e.Status == http.StatusNotFound && e.Code == 0:
		return errors.New(`this endpoint cannot drain hosts, which needs witan 0.12.0 or later; until then, use "witanctl weight" on each instance`)
	case e.Status == http.StatusNotFound || e.Status == http.StatusConflict:
		return errors.New(cli.Printable(strings.Replace(e.Cause, "or use force", "or use --force", 1)))
	}
	return err
}
