// Package keys has etcdctl's commands for single keys and directories. Their
// output and exit codes follow docs/internals/v2-contract.md §6.2 and §6.3 to the byte.
// Like etcdctl, they ignore surplus arguments.
package keys

import (
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	commands := []*cobra.Command{
		hintOfSurplus(app, getCommand(app)), lsCommand(app),
		setCommand(app), mkCommand(app), updateCommand(app),
		mkdirCommand(app), setdirCommand(app), updatedirCommand(app),
		rmCommand(app), rmdirCommand(app),
		hintOfSurplus(app, watchCommand(app)), execWatchCommand(app),
	}
	for _, cmd := range commands {
		cmd.ValidArgsFunction = app.CompleteKeys(1)
	}
	return commands
}

// requireKey is a PreRunE. Errors from Args would get a usage text that etcdctl does not print.
func requireKey(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cli.Usagef("key required")
	}
	return nil
}

// hintOfSurplus makes cmd say that it ignores the arguments after the key, which are a range or a command in v3.
func hintOfSurplus(app *cli.App, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 && app.IsEtcdctl() && !app.APIChosen {
			app.Hint("v2 is used, and ignores the arguments after the key; for v3, set ETCDCTL_API=3")
		}
		return run(cmd, args)
	}
	return cmd
}
