//go:build unix

package child

import (
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// superviseArg is the first argument of a supervisor. The second is the number of its socket.
const superviseArg = "__supervise"

// Supported fails on a system where no command can be run. Callers ask before they wait or write.
func Supported() error { return nil }

// SignalNumber returns the signal with a name such as SIGHUP, or 0.
func SignalNumber(name string) syscall.Signal { return unix.SignalNum(name) }

func now() instant {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts) // it fails only for an unknown clock
	return instant(ts.Nano())
}

func wake(supervisor *os.Process) error { return supervisor.Signal(syscall.SIGCONT) }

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
