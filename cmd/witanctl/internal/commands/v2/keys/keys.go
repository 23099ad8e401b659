// Package keys has etcdctl's commands for single keys and directories. Their
// output and exit codes follow docs/internals/v2-contract.md §6.2 and §6.3 to the byte.
// Input that etcdctl would partly ignore is rejected, unless the program runs under that name.
package keys

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	limit := app.LimitArgs
	commands := []*cobra.Command{
		limit(1, hintOfSurplus(app, getCommand(app))), limit(1, lsCommand(app)),
		limit(2, setCommand(app)), limit(2, mkCommand(app)), limit(2, updateCommand(app)),
		limit(1, mkdirCommand(app)), limit(1, setdirCommand(app)), limit(1, updatedirCommand(app)),
		limit(1, rmCommand(app)), limit(1, rmdirCommand(app)),
		limit(1, hintOfSurplus(app, watchCommand(app))), execWatchCommand(app),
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

// checkConditions rejects a condition that is given but empty, as after an unset shell variable. The write would
// have no condition at all.
func checkConditions(app *cli.App, cmd *cobra.Command) error {
	if app.IsEtcdctl() {
		return nil
	}
	for _, name := range []string{"swap-with-value", "swap-with-index", "with-value", "with-index"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed && f.Value.String() == f.DefValue {
			return cli.Usagef("--%s %q is no condition, so nothing was changed; give the key's current index or a value that is not empty, "+
				"or leave the flag out", name, f.DefValue)
		}
	}
	return nil
}

// keyToWrite resolves "." and ".." under the name etcdctl, as etcd does. Otherwise it leaves them for the client to reject.
func keyToWrite(app *cli.App, key string) string {
	if !app.IsEtcdctl() {
		return key
	}
	if strings.HasSuffix(key, "/") { // a role's pattern can depend on it
		return client.CleanKey(key) + "/"
	}
	return client.CleanKey(key)
}
