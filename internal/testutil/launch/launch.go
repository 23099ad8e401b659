// Package launch runs the child processes of tests, and of the programs under scripts.
//
// Each has its log in a file. On Linux none outlives its parent, even if that is killed.
package launch

import (
	"context"
	"io"
	"os"
	"os/exec"
	"runtime"
)

// The compiler's flags of make test, for all packages and then for the standard library. A program that is built
// with them finds its libraries compiled already.
const (
	QuickFlag    = "-gcflags=all=-dwarf=false -l -c=1"
	QuickStdFlag = "-gcflags=std=-dwarf=false -c=1"
)

// Process is one run of a command. It is safe for concurrent use.
type Process struct {
	Cmd *exec.Cmd // its ProcessState may be read once Done is closed

	logFile string
	done    chan struct{}
}

// Start starts cmd, and appends its output to logFile, except where cmd has a Stdout or a Stderr already. A Stderr
// that is no file passes through a pipe to both, which is for a process that cannot write to files.
//
// If cmd asks for a process group with Setpgid, the rest of the group is killed when the process exits.
func Start(cmd *exec.Cmd, logFile string) (*Process, error) {
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	if cmd.Stdout == nil {
		cmd.Stdout = log
	}
	if cmd.Stderr == nil {
		cmd.Stderr = log
	} else if _, isFile := cmd.Stderr.(*os.File); !isFile {
		cmd.Stderr = io.MultiWriter(log, cmd.Stderr)
	}
	dieWithParent(cmd)
	keepHangupsForChildren()
	p, started := &Process{Cmd: cmd, logFile: logFile, done: make(chan struct{})}, make(chan error)
	go func() {
		// Linux sends Pdeathsig when the parent thread exits, not the parent process. So no other
		// goroutine may take this thread, and end it, while the child runs.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(p.done)
		defer log.Close()
		err := cmd.Start()
		if started <- err; err == nil {
			_ = cmd.Wait() // ProcessState has the result
			killGroup(cmd)
		}
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return p, nil
}

// Done is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Exited reports whether Done is closed.
func (p *Process) Exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Wait waits until the process has exited or ctx ends.
func (p *Process) Wait(ctx context.Context) (*os.ProcessState, error) {
	select {
	case <-p.done:
		return p.Cmd.ProcessState, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Signal sends a signal. It fails if the process has exited.
func (p *Process) Signal(s os.Signal) error { return p.Cmd.Process.Signal(s) }

// Kill ends the process, if it still runs, and waits until it is gone.
func (p *Process) Kill() {
	_ = p.Cmd.Process.Kill() // fails only if the process has exited
	<-p.done
}

// Log returns the log file as far as it is written.
func (p *Process) Log() string {
	text, _ := os.ReadFile(p.logFile) // Start has made it
	return string(text)
}
