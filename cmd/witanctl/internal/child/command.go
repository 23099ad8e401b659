package child

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// The exit codes that shells use.
const (
	exitNotFound   = 127
	exitSignalBase = 128
)

// Command is what follows "--" on the command line.
type Command struct {
	Argv        []string // empty if there is no command
	KillTimeout time.Duration
}

// Bind makes cmd accept "-- COMMAND" after its own arguments, which cmd.Args still validates. The
// fields of c are set when cmd runs.
func (c *Command) Bind(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&c.KillTimeout, "kill-timeout", 10*time.Second, "time between SIGTERM and SIGKILL when the command is stopped")
	checkOwn := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if dash := cmd.ArgsLenAtDash(); dash >= 0 {
			if args, c.Argv = args[:dash], args[dash:]; !c.Given() {
				return errors.New("a command must follow --")
			}
		}
		return checkOwn(cmd, args)
	}
	// A mistyped command is reported before waiting for a lock or a job.
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !c.Given() {
			return nil
		}
		if _, err := exec.LookPath(c.Argv[0]); err != nil {
			return cli.Failf(exitNotFound, "%w", err)
		}
		return nil
	}
}

// Given reports whether there is a command.
func (c *Command) Given() bool { return len(c.Argv) > 0 }

// Shell runs a line with /bin/sh. After timeout, or when ctx ends, it kills the shell and its child
// processes. A nil output is discarded.
func Shell(ctx context.Context, line string, timeout time.Duration, output io.Writer) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not finished after %s", timeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", line) //nolint:gosec // the user gives the command
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err := cmd.Run()
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
