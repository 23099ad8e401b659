package child

import (
	"encoding/gob"
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// detachTime lets a process that outlives the command finish, or become a daemon.
const detachTime = time.Second

// ErrExpired says that a command was stopped, or not started, because its lease had run out.
var ErrExpired = errors.New("it was not renewed in time")

// Process is a command that was started, with all its descendants. The caller
// ends it with Stop, Finish or Leave. It is safe for concurrent use.
type Process struct {
	supervisor *os.Process
	exited     chan struct{} // closed when the command has exited
	over       chan struct{} // closed when the supervisor has

	sendMu sync.Mutex
	orders *gob.Encoder

	mu        sync.Mutex
	state     report
	signalled bool // witanctl has passed on a signal that asks the command to end
}

// streams are the standard streams of a command. Nil is /dev/null.
type streams struct {
	in       io.Reader
	out, err io.Writer
}

func (p *Process) send(o order) {
	p.sendMu.Lock()
	defer p.sendMu.Unlock()
	// Both fail when the job is over.
	_ = p.orders.Encode(o)
	_ = wake(p.supervisor)
}

func (p *Process) report() report {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Done is closed when the command has exited. Its descendants may still run.
func (p *Process) Done() <-chan struct{} { return p.exited }

// Signal sends a signal to the command, but not to its descendants.
func (p *Process) Signal(sig syscall.Signal) {
	p.mu.Lock()
	p.signalled = p.signalled || sig == syscall.SIGHUP || sig == syscall.SIGQUIT
	p.mu.Unlock()
	p.send(order{Signal: sig})
}

// Stop sends SIGTERM to the command and all its descendants, and after grace
// SIGKILL. It returns when they are gone.
func (p *Process) Stop(grace time.Duration) { p.end(order{Stop: &stop{Grace: grace}}) }

// Finish waits for the command, stops the processes that it leaves behind, and
// returns their number. Daemons go on, unless a signal has ended the command.
func (p *Process) Finish(grace time.Duration) (leftovers int) {
	if <-p.exited; p.interrupted() {
		p.Stop(grace)
		return 0
	}
	p.end(order{Stop: &stop{Delay: detachTime, Grace: grace, KeepDaemons: true}})
	return p.report().Leftovers
}

// Leave is Finish for a command that needs no lease: unless a signal has ended
// it, all that it leaves behind goes on.
func (p *Process) Leave(grace time.Duration) {
	if <-p.exited; p.interrupted() {
		p.Stop(grace)
		return
	}
	p.end(order{Leave: true})
}

func (p *Process) end(o order) {
	p.send(o)
	<-p.over
}

// interrupted reports whether a signal has ended the command. A shell that
// traps one exits with 128 plus its number.
func (p *Process) interrupted() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	code := p.state.Status.ExitStatus()
	return p.signalled || p.state.Status.Signaled() || exitSignalBase < code && code <= exitSignalBase+int(syscall.SIGTERM)
}

// Wait waits for the command. It returns nil after success, ErrExpired, or an
// error that ends witanctl with the command's exit code.
func (p *Process) Wait() error {
	<-p.exited
	switch r := p.report(); {
	case r.Expired:
		return ErrExpired
	case r.Status.Signaled():
		return cli.Exit(exitSignalBase + int(r.Status.Signal()))
	case r.Status.ExitStatus() != 0:
		return cli.Exit(r.Status.ExitStatus())
	}
	return nil
}
