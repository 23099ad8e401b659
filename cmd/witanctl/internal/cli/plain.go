package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/openapi/client"
)

// PlainArgs returns a PreRunE that fails with a Plain message unless there are n arguments.
func PlainArgs(n int, message string) func(*cobra.Command, []string) error {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != n {
			return Plainf("%s", message)
		}
		return nil
	}
}

// PlainRun returns a RunE that calls run through Do and makes its error Plain.
func (a *App) PlainRun(run func(ctx context.Context, c *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		return Plain(a.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error { return run(ctx, c, args) }))
	}
}

// ChangeRun is PlainRun for a change of members, users or roles; see WaitForServer.
func (a *App) ChangeRun(run func(ctx context.Context, c *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		a.WaitForServer(cmd)
		return a.PlainRun(run)(cmd, args)
	}
}

// WaitForServer lifts the default of --total-timeout, for a request on which a
// member may work for longer. The client still limits each attempt.
func (a *App) WaitForServer(cmd *cobra.Command) {
	if !Given(cmd.Root().PersistentFlags(), "total-timeout") {
		a.TotalTimeout = 0
	}
}
