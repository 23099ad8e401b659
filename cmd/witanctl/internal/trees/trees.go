// Package trees has the commands that work on whole trees of keys, or on their history. Those that
// write do so through package plan.
package trees

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// Commands returns the commands for browsing and changing trees.
func Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{
		treeCommand(app), findCommand(app), cpCommand(app), mvCommand(app), editCommand(app), batchCommand(app),
		historyCommand(app), diffCommand(app), rollbackCommand(app),
	}
}

// FileCommands returns the commands that move trees to and from files.
func FileCommands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{dumpCommand(app), loadCommand(app), backupCommand(app), restoreCommand(app), importCommand(app)}
}

// withClient returns a RunE that connects and calls run.
func withClient(app *cli.App, run func(ctx context.Context, c *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := app.BulkClient(cmd.Context())
		if err != nil {
			return err
		}
		return run(cmd.Context(), c, args)
	}
}
