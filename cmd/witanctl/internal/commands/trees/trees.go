// Package trees has the commands that work on whole trees of keys, or on their history. They reach
// the keys of either API through package keyspace, and those that write do so through package plan.
package trees

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/openapi/client"
)

// Commands returns the commands for browsing and changing trees.
func Commands(app *cli.App) []*cobra.Command {
	both := cli.BothAPIs
	return []*cobra.Command{
		both(app.BindStale(treeCommand(app))), both(app.BindStale(findCommand(app))), both(cpCommand(app)), both(mvCommand(app)),
		both(editCommand(app)), batchCommand(app),
		both(changesCommand(app)), both(undoCommand(app)), both(app.BindStale(historyCommand(app))), both(diffCommand(app)),
		both(rollbackCommand(app)), both(forgetCommand(app)),
	}
}

// FileCommands returns the commands that move trees to and from files.
func FileCommands(app *cli.App) []*cobra.Command {
	both := cli.BothAPIs
	return []*cobra.Command{both(dumpCommand(app)), both(loadCommand(app)), both(backupCommand(app)), both(restoreCommand(app)), importCommand(app)}
}

// withSpace returns a RunE that connects to the keys of the chosen API and calls run.
func withSpace(app *cli.App, run func(ctx context.Context, s kvclient.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		s, err := kvclient.Open(cmd.Context(), app)
		if err != nil {
			return err
		}
		defer s.Close()
		return run(cmd.Context(), s, args)
	}
}

// rootArg returns the optional root at position i, or that of all keys.
func rootArg(s kvclient.Client, args []string, i int) string {
	return s.Layout().Key(cli.Arg(args, i, ""))
}

// withClient returns a RunE that connects to v2 and calls run.
func withClient(app *cli.App, run func(ctx context.Context, c *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := app.BulkClient(cmd.Context())
		if err != nil {
			return err
		}
		return run(cmd.Context(), c, args)
	}
}
