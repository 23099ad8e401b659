package child

import (
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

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

// spawnMu keeps the socket of one supervisor from being inherited by another.
var spawnMu sync.Mutex

// spawn starts a supervisor. Its socket keeps its number, because the low ones
// may be descriptors that the user passes to the command.
func spawn(std streams) (*exec.Cmd, *os.File, error) {
	self, err := executable()
	if err != nil {
		return nil, nil, err
	}
	spawnMu.Lock()
	defer spawnMu.Unlock()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	defer unix.Close(fds[1])
	unix.CloseOnExec(fds[0])
	socket := os.NewFile(uintptr(fds[0]), "socket")
	cmd := exec.Command(self, superviseArg, strconv.Itoa(fds[1])) //nolint:gosec // this program
	cmd.Args[0] = "job-supervisor"                                // a kill by witanctl's name must not take both
	cmd.Stdin, cmd.Stdout, cmd.Stderr = std.in, std.out, std.err
	cmd.WaitDelay = time.Second // for a daemon that keeps unread input open
	if err := cmd.Start(); err != nil {
		return nil, nil, errors.Join(err, socket.Close())
	}
	return cmd, socket, nil
}

// hasTerminal reports whether witanctl is subject to a terminal's job control.
var hasTerminal = sync.OnceValue(func() bool {
	tty, err := os.OpenFile("/dev/tty", os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return cli.IsTerminal(os.Stdin)
	}
	_ = tty.Close()
	return true
})

func start(j job, std streams) (*Process, error) {
	j.OwnGroup = !hasTerminal()
	// Under a lease witanctl has no other children, so it can adopt the job if the supervisor dies.
	heirs := family{adopts: j.Expiry != nil && adoptOrphans()}
	supervisor, socket, err := spawn(std)
	if err != nil {
		return nil, fmt.Errorf("cannot start the supervisor of %s: %w", j.Argv[0], err)
	}
	p := &Process{supervisor: supervisor.Process, exited: make(chan struct{}), over: make(chan struct{}), orders: gob.NewEncoder(socket)}
	reports := gob.NewDecoder(socket)
	if err = p.orders.Encode(j); err == nil {
		err = reports.Decode(&p.state)
	}
	first := p.state
	go func() {
		defer close(p.over)
		defer socket.Close()
		exited := sync.OnceFunc(func() { close(p.exited) })
		defer exited()
		if last := p.follow(reports, exited); !last.Over && first.Pid != 0 {
			heirs.add(first.Pid, j.OwnGroup)
			heirs.kill(last)
		}
		_ = supervisor.Wait() // the command's status is in the report
	}()
	if first.Pid != 0 {
		return p, nil
	}
	if <-p.over; first.Expired {
		return nil, ErrExpired
	}
	return nil, errors.New(cmp.Or(first.Failure, fmt.Sprintf("the supervisor of %s has failed: %v", j.Argv[0], err)))
}

// follow records the supervisor's reports until it ends, and returns the last.
func (p *Process) follow(reports *gob.Decoder, exited func()) report {
	for {
		var r report
		if reports.Decode(&r) != nil {
			return p.report()
		}
		p.mu.Lock()
		p.state = r
		p.mu.Unlock()
		if r.Exited {
			exited()
		}
	}
}

func (p *Process) send(o order) {
	p.sendMu.Lock()
	defer p.sendMu.Unlock()
	// Both fail when the job is over.
	_ = p.orders.Encode(o)
	_ = p.supervisor.Signal(syscall.SIGCONT)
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
