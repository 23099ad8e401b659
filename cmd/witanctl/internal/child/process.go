package child

import (
	"context"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// pollInterval is how often Stop checks whether a process group is empty.
const pollInterval = 10 * time.Millisecond

// Process is a command that was started. It is safe for concurrent use.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
}

// Start starts the command with exactly the variables in env. While it runs,
// SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 are passed on to it.
func (c *Command) Start(app *cli.App, stdin io.Reader, env []string) (*Process, error) {
	forwarded := []os.Signal{syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}
	signals := make(chan os.Signal, len(forwarded))
	signal.Notify(signals, slices.DeleteFunc(forwarded, signal.Ignored)...) // respect nohup
	p, err := c.start(app, stdin, env, !cli.IsTerminal(stdin))
	if err != nil {
		signal.Stop(signals)
		return nil, err
	}
	go func() {
		defer signal.Stop(signals)
		for {
			select {
			case sig := <-signals:
				p.Signal(sig)
			case <-p.done:
				return
			}
		}
	}()
	return p, nil
}

// Run runs the command without input, and stops it when ctx ends. It passes no
// signals on, and fails only if the command cannot be started.
func (c *Command) Run(ctx context.Context, app *cli.App, env []string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	p, err := c.start(app, nil, env, !cli.IsTerminal(app.Stdin))
	if err != nil {
		return err
	}
	select {
	case <-p.done:
	case <-ctx.Done():
		p.Stop(c.KillTimeout)
	}
	return nil
}

func (c *Command) start(app *cli.App, stdin io.Reader, env []string, ownGroup bool) (*Process, error) {
	cmd := exec.Command(c.Argv[0], c.Argv[1:]...) //nolint:gosec // the user gives the command
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, app.Stdout, app.Stderr
	cmd.Env = append([]string{}, env...) // nil would mean witanctl's own
	cmd.SysProcAttr = attributes(ownGroup)
	cmd.WaitDelay = time.Second // for a background process that keeps unread input open
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, done: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the result is in cmd.ProcessState
		close(p.done)
	}()
	return p, nil
}

// Done is closed when the command has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Signal sends a signal to the command, but not to its child processes.
func (p *Process) Signal(sig os.Signal) { _ = p.cmd.Process.Signal(sig) }

// Stop sends SIGTERM, and after grace SIGKILL to the remaining processes. It returns when the
// command has exited.
func (p *Process) Stop(grace time.Duration) {
	deadline := time.Now().Add(grace)
	for alive := p.signalAll(syscall.SIGTERM); alive; alive = p.signalAll(0) {
		if time.Now().After(deadline) {
			p.signalAll(syscall.SIGKILL)
			break
		}
		time.Sleep(pollInterval)
	}
	<-p.done
}

// signalAll reports whether any process has received the signal.
func (p *Process) signalAll(sig syscall.Signal) bool {
	if p.cmd.SysProcAttr.Setpgid {
		return syscall.Kill(-p.cmd.Process.Pid, sig) == nil
	}
	return p.cmd.Process.Signal(sig) == nil
}

// Wait waits for the command. It returns nil after success, and otherwise an
// error that ends witanctl with the command's exit code.
func (p *Process) Wait() error {
	<-p.done
	switch status := p.cmd.ProcessState.Sys().(syscall.WaitStatus); {
	case status.Signaled():
		return cli.Exit(exitSignalBase + int(status.Signal()))
	case status.ExitStatus() != 0:
		return cli.Exit(status.ExitStatus())
	}
	return nil
}
