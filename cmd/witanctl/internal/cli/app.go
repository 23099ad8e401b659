package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// App is one run of witanctl: its standard streams and its global flags. The
// flags have their values when a command's RunE is called.
type App struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer

	Connection   Connection
	Output       Format
	TotalTimeout time.Duration // 0 for none
}

// Run executes a command line, reports its error and returns the exit code.
func (a *App) Run(ctx context.Context, root *cobra.Command, args []string) int {
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	root.SilenceErrors, root.SilenceUsage = true, true
	rejectUnknownCommands(root)

	parsed := false // errors before this point are mistakes in the command line
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if err := cmd.ValidateRequiredFlags(); err != nil {
			return err
		}
		if err := cmd.ValidateFlagGroups(); err != nil {
			return err
		}
		parsed = true
		return applyEnvironment(root.PersistentFlags())
	}
	root.SetArgs(normalizeArgs(root, args))
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return ExitOK
	}
	if !parsed {
		err = Usagef("%w; usage: %s (see --help)", err, cmd.UseLine())
	}
	return a.report(ctx, cmd, err)
}

// Bounded limits ctx to --total-timeout.
func (a *App) Bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	if a.TotalTimeout <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, a.TotalTimeout)
}

// Sleep waits for d and reports whether ctx is still alive.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// v3Commands maps commands of etcdctl v3 to the nearest one here.
var v3Commands = map[string]string{
	"put": "set", "del": "rm", "txn": "batch", "lease": "set --ttl", "snapshot": "backup", "make-mirror": "mirror", "endpoint status": "status",
}

// onlyV3Commands are commands of etcdctl v3 that the members serve, and that have nothing near them here.
var onlyV3Commands = []string{"member promote", "move-leader", "alarm", "compaction", "defrag", "endpoint hashkv"}

// rejectUnknownCommands makes a mistyped subcommand an error at every level.
// By default cobra prints the help of the parent and reports success.
func rejectUnknownCommands(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		rejectUnknownCommands(sub)
	}
	if cmd.Runnable() {
		return
	}
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		typed := strings.TrimPrefix(cmd.CommandPath()+" "+args[0], "witanctl ")
		if ours, known := v3Commands[typed]; known {
			hint := fmt.Sprintf("%q is a command of etcdctl v3; try 'witanctl %s'", args[0], ours)
			if ours != "backup" && ours != "status" {
				hint += " for the keys of v2, or etcdctl for those of v3, which are separate"
			}
			return Failf(ExitUnknownCommand, "%s", hint)
		}
		if slices.Contains(onlyV3Commands, typed) {
			return Failf(ExitUnknownCommand, "%q is a command of etcdctl v3; try 'ETCDCTL_API=3 etcdctl %s'", args[0], typed)
		}
		return Failf(ExitUnknownCommand, "unknown command %q; try '%s %s'", args[0], cmd.CommandPath(), cmp.Or(suggest(cmd, args[0]), "--help"))
	}
}
