package child

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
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

	mu     sync.Mutex // held during a start, so that no signal falls between the processes
	latest *Process   // gets the signals that are passed on
}

// Bind makes cmd accept "-- COMMAND" after its own arguments, which cmd.Args still validates. The
// fields of c are set when cmd runs. cmd.RunE must be set; see handleSignals.
func (c *Command) Bind(cmd *cobra.Command) {
	cmd.RunE = c.handleSignals(cmd.RunE)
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
		if err := Supported(); err != nil {
			return err
		}
		if _, err := exec.LookPath(c.Argv[0]); err != nil {
			return cli.Failf(exitNotFound, "%w", err)
		}
		return nil
	}
}

// Given reports whether there is a command.
func (c *Command) Given() bool { return len(c.Argv) > 0 }

// CheckSize fails if the system would refuse to start the command with so many bytes of variables.
func (c *Command) CheckSize(env []string) error {
	const overhead = 1 + 8 // of each string: its NUL, and a pointer
	size := 2048           // for the paths of the program and its interpreter
	for _, text := range slices.Concat(c.Argv, env) {
		size += len(text) + overhead
	}
	if limit := maxArgBytes(); c.Given() && limit > 0 && size > limit {
		return fmt.Errorf("the variables are too large to start %s: %d bytes, and the system allows %d", c.Argv[0], size, limit)
	}
	return nil
}

// Lease is the time for which a command may run.
type Lease struct {
	Deadline func() time.Time // when the command gets SIGTERM; renewals move it
	Grace    time.Duration    // from then until SIGKILL
	Poll     time.Duration    // how often Deadline is called
}

func (l *Lease) expiry() *expiry {
	if l == nil {
		return nil
	}
	// The clock is read first, so a pause between the two readings shortens the lease.
	return &expiry{At: now().add(time.Until(l.Deadline())), Grace: l.Grace}
}

// Start starts the command with exactly the variables in env. If lease is not
// nil the command is stopped at its deadline, also while witanctl does not run.
func (c *Command) Start(app *cli.App, stdin io.Reader, env []string, lease *Lease) (*Process, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, err := start(job{Argv: c.Argv, Env: env, Expiry: lease.expiry()}, streams{stdin, app.Stdout, app.Stderr})
	if err != nil {
		return nil, err
	}
	c.latest = p
	if lease != nil {
		go p.extend(lease)
	}
	return p, nil
}

// extend tells the supervisor of each renewal.
func (p *Process) extend(lease *Lease) {
	ticker := time.NewTicker(lease.Poll)
	defer ticker.Stop()
	for sent := (time.Time{}); ; {
		select {
		case <-ticker.C:
		case <-p.over:
			return
		}
		if deadline := lease.Deadline(); !deadline.Equal(sent) {
			sent = deadline
			p.send(order{Expiry: lease.expiry()})
		}
	}
}

// Run runs the command without input, and stops it when ctx ends. It passes no
// signals on, and fails only if the command cannot be started.
func (c *Command) Run(ctx context.Context, app *cli.App, env []string) error {
	_, err := runHook(ctx, job{Argv: c.Argv, Env: env}, streams{out: app.Stdout, err: app.Stderr}, c.KillTimeout)
	return err
}

// Check is Run, but also fails if the command does.
func (c *Command) Check(ctx context.Context, app *cli.App, env []string) error {
	return checkHook(ctx, job{Argv: c.Argv, Env: env}, streams{out: app.Stdout, err: app.Stderr}, c.KillTimeout)
}

// Shell runs a line with /bin/sh and further variables. After timeout, or when
// ctx ends, it kills the shell and its descendants. A nil output is discarded.
func Shell(ctx context.Context, line string, timeout time.Duration, output io.Writer, env ...string) error {
	return ShellIn(ctx, append(os.Environ(), env...), line, timeout, output)
}

// ShellIn is Shell with exactly the variables in env.
func ShellIn(ctx context.Context, env []string, line string, timeout time.Duration, output io.Writer) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("%w after %s", ErrNotFinished, timeout))
	defer cancel()
	return checkHook(ctx, job{Argv: []string{"/bin/sh", "-c", line}, Env: env}, streams{out: output, err: output}, 0)
}

// ErrNotFinished matches the error of a shell command that has timed out.
var ErrNotFinished = errors.New("not finished")

// StatusError says how a shell command has ended, as in "exit status 1". It has nothing of the command or its output.
type StatusError string

func (e StatusError) Error() string { return string(e) }

// checkHook is runHook with an error unless the command succeeds.
func checkHook(ctx context.Context, j job, std streams, grace time.Duration) error {
	r, err := runHook(ctx, j, std, grace)
	switch {
	case err == nil && r.Status.ExitStatus() == 0:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return err
	case r.Status.Signaled():
		return StatusError(fmt.Sprint("signal: ", r.Status.Signal()))
	}
	return StatusError(fmt.Sprint("exit status ", r.Status.ExitStatus()))
}

// runHook runs a command that reacts to an event. It may start a service, so daemons are never stopped.
func runHook(ctx context.Context, j job, std streams, grace time.Duration) (report, error) {
	if err := ctx.Err(); err != nil {
		return report{}, err
	}
	j.KeepDaemons = true
	p, err := start(j, std)
	if err != nil {
		return report{}, err
	}
	select {
	case <-p.exited:
	case <-ctx.Done():
	}
	if ctx.Err() != nil || p.interrupted() {
		p.end(order{Stop: &stop{Grace: grace, KeepDaemons: true}})
	} else {
		p.end(order{Leave: true})
	}
	return p.report(), nil
}
