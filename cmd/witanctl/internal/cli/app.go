package cli

import (
	"cmp"
	"context"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// App is one run of witanctl: its standard streams and its global flags. The
// flags have their values when a command's RunE is called.
type App struct {
	CalledAs       string                    // the name of the program or of a link to it
	DefaultV3      bool                      // the program was built to replace etcdctl 3.4 or later
	NewRoot        func(*App) *cobra.Command // builds another tree like the one that Run gets; see tryAs
	Stdin          io.Reader
	Stdout, Stderr io.Writer

	API          API
	APIChosen    bool // by the user, and not by the name of the command
	Connection   Connection
	Output       Format
	TotalTimeout time.Duration // 0 for none
	Hex          bool

	running      *cobra.Command
	keepsRunning bool // see KeepRunning

	etcdctlV3         bool   // the command is one of etcdctl v3
	usageHint         string // follows a mistake in the command line
	apiHint           string // says that the user may expect the other API
	insecureTransport bool
}

// Run executes a command line, reports its error and returns the exit code.
func (a *App) Run(ctx context.Context, root *cobra.Command, args []string) int {
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	root.SilenceErrors, root.SilenceUsage = true, true
	usePlainSwitches(root)
	args, err := a.dispatch(root, args)
	if err != nil {
		return a.report(ctx, root, err)
	}
	a.rejectUnknownCommands(root)

	parsed := false // errors before this point are mistakes in the command line
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		if err := cmd.ValidateRequiredFlags(); err != nil {
			return err
		}
		if err := cmd.ValidateFlagGroups(); err != nil {
			return err
		}
		parsed = true
		a.running = cmd
		a.Hint(a.apiHint)
		err := applyEnvironment(root.PersistentFlags())
		a.preferCredentialFlags(root.PersistentFlags())
		if a.V3() {
			a.finishV3Flags(root.PersistentFlags())
		}
		return cmp.Or(err, a.checkWrittenKeys(cmd, args))
	}
	root.SetArgs(normalizeArgs(root, args))
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		if cmd.Name() == "help" {
			a.Hint(strings.TrimPrefix(serverHint(cmd), "; "))
		}
		return ExitOK
	}
	defer a.explainRefusedLogin(err)
	if !parsed {
		err = Failf(cmp.Or(ExitCode(err), ExitFailure), "%w; usage: %s (see --help)%s", err, cmd.UseLine(), cmp.Or(serverHint(cmd), restoreHint(cmd, err), a.usageHint))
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

// rejectUnknownCommands makes a mistyped subcommand an error at every level.
// By default cobra prints the help of the parent and reports success.
func (a *App) rejectUnknownCommands(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		a.rejectUnknownCommands(sub)
	}
	if cmd.Runnable() {
		return
	}
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		return Failf(a.exitCode(ExitUnknownCommand, ExitFailure), "unknown command %q; try '%s %s'%s",
			args[0], cmd.CommandPath(), cmp.Or(suggest(cmd, args[0]), "--help"), serverHint(cmd))
	}
}
