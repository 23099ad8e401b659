//go:build unix

package child

import (
	"encoding/gob"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"
)

const (
	// pollInterval is how often the supervisor looks for processes while it stops a job.
	pollInterval = 25 * time.Millisecond
	// killPatience ends the wait for processes that outlive SIGKILL: those of
	// another user, and those that hang in the kernel.
	killPatience = 2 * time.Second
)

// init turns the process into a supervisor if it was started as one. During
// init the goroutine is locked to the main thread, whose death the command's
// parent-death signal follows.
func init() { //nolint:gochecknoinits // every program that starts a Command, tests included, must be able to supervise it
	if len(os.Args) == 3 && os.Args[1] == superviseArg {
		fd, err := strconv.Atoi(os.Args[2])
		if err != nil {
			return
		}
		syscall.CloseOnExec(fd)
		supervise(os.NewFile(uintptr(fd), "socket"))
		os.Exit(0)
	}
}

// supervisor is the state of the process that runs one job.
type supervisor struct {
	job
	report
	family  family
	reports *gob.Encoder

	childless  bool    // all children have been reaped
	stopping   bool    // termAt and killAt are valid
	termAt     instant // SIGTERM is due
	killAt     instant // SIGKILL is due
	terminated bool    // SIGTERM was sent
	spare      bool    // daemons go on
	wasEmpty   bool    // the last look found no process
}

func supervise(socket *os.File) {
	signals, witanctl := catchSignals(), os.Getppid()
	s := supervisor{reports: gob.NewEncoder(socket)}
	decoder := gob.NewDecoder(socket)
	if decoder.Decode(&s.job) != nil {
		return
	}
	defer func() {
		s.Over = true
		s.send()
	}()
	if s.Expired = s.Expiry != nil && now() >= s.Expiry.At; s.Expired {
		return
	}
	if err := s.start(); err != nil {
		s.Failure = err.Error()
		return
	}
	s.send()
	go relaySignals(signals, witanctl)
	s.loop(receive(decoder), reap(s.Pid))
}

// catchSignals keeps signals from ending or stopping the supervisor. A caught
// signal has its default action again in the command; an ignored one stays ignored.
func catchSignals() <-chan os.Signal {
	caught := append([]os.Signal{syscall.SIGINT, syscall.SIGTERM}, slices.Concat(passedSignals, stopSignals)...)
	signals := make(chan os.Signal, len(caught))
	signal.Notify(signals, slices.DeleteFunc(caught, isIgnored)...)
	return signals
}

// relaySignals lets a command reach witanctl with "kill $PPID".
func relaySignals(signals <-chan os.Signal, witanctl int) {
	for sig := range signals {
		if os.Getppid() == witanctl && !slices.Contains(stopSignals, sig) {
			_ = syscall.Kill(witanctl, sig.(syscall.Signal))
		}
	}
}

func (s *supervisor) send() { _ = s.reports.Encode(s.report) } // witanctl may be gone

func (s *supervisor) start() error {
	s.family = newFamily()
	cmd := exec.Command(s.Argv[0], s.Argv[1:]...) //nolint:gosec // the user gives the command
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.Env = append([]string{}, s.Env...) // nil would mean the supervisor's own
	cmd.SysProcAttr = attributes(s.OwnGroup)
	if err := cmd.Start(); err != nil {
		return err
	}
	s.Pid, s.Status = cmd.Process.Pid, syscall.WaitStatus(syscall.SIGKILL)
	s.family.add(s.Pid, s.OwnGroup)
	// In another session no signal to witanctl's group reaches this process, and
	// the kernel does not take it for a shell that could continue a stopped job.
	_, _ = syscall.Setsid() // it fails only for the leader of a group
	return nil
}

// receive delivers orders, and closes the channel when witanctl is gone.
func receive(decoder *gob.Decoder) <-chan order {
	orders := make(chan order)
	go func() {
		defer close(orders)
		for {
			var o order
			if decoder.Decode(&o) != nil {
				return
			}
			orders <- o
		}
	}()
	return orders
}

// reap collects all children, adopted ones included. It delivers the status of
// the command, and closes the channel when no child is left.
func reap(command int) <-chan syscall.WaitStatus {
	exit := make(chan syscall.WaitStatus, 1)
	go func() {
		defer close(exit)
		for {
			var status syscall.WaitStatus
			switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
			case pid == command:
				exit <- status
				command = 0 // a later process may get its id
			case err != nil && !errors.Is(err, syscall.EINTR):
				return
			}
		}
	}()
	return exit
}

func (s *supervisor) loop(orders <-chan order, exit <-chan syscall.WaitStatus) {
	for !s.step() {
		var wake <-chan time.Time
		if s.stopping {
			wake = time.After(pollInterval)
		} else if s.Expiry != nil {
			wake = time.After(time.Duration(s.Expiry.At - now()))
		}
		select {
		case o, open := <-orders:
			switch {
			case !open:
				orders = nil
				s.stop(stop{KeepDaemons: s.KeepDaemons})
			case o.Leave:
				return
			default:
				s.obey(o)
			}
		case status, open := <-exit:
			if !open {
				exit, s.childless = nil, true
				continue
			}
			s.Exited, s.Status = true, status
			s.send()
		case <-wake:
		}
	}
}

func (s *supervisor) obey(o order) {
	switch {
	case o.Stop != nil:
		s.stop(*o.Stop)
	case o.Expiry != nil && !s.Expired:
		s.Expiry = o.Expiry
	case o.Signal != 0 && !s.Exited:
		_ = syscall.Kill(s.Pid, o.Signal)
	}
}

// stop begins to end the job. If that has begun already, the stricter terms hold.
func (s *supervisor) stop(terms stop) {
	termAt := now().add(terms.Delay)
	killAt := termAt.add(max(terms.Grace, 0))
	if s.stopping {
		termAt, killAt, terms.KeepDaemons = min(termAt, s.termAt), min(killAt, s.killAt), terms.KeepDaemons && s.spare
	}
	s.stopping, s.termAt, s.killAt, s.spare = true, termAt, killAt, terms.KeepDaemons
}

// step sends the signals that are due, and reports whether the job is over.
func (s *supervisor) step() (over bool) {
	if s.Expiry != nil && now() >= s.Expiry.At {
		s.stop(stop{Grace: time.Duration(s.Expiry.At.add(s.Expiry.Grace) - now())})
		s.Expiry, s.Expired = nil, true
	}
	if !s.stopping {
		return false
	}
	if s.childless && s.family.adopts {
		return true
	}
	members := s.family.members(s.spare)
	if s.Exited && len(members) == 0 {
		// One look can miss a process that forks and exits during it.
		over, s.wasEmpty = s.wasEmpty, true
		return over
	}
	s.wasEmpty = false
	switch t := now(); {
	case t >= s.killAt:
		s.signal(members, syscall.SIGKILL)
		return s.Exited && t >= s.killAt.add(killPatience)
	case t >= s.termAt && !s.terminated:
		// Only once: what the processes start afterwards is their cleanup.
		s.terminated = true
		s.signal(members, syscall.SIGTERM)
		s.signal(members, syscall.SIGCONT)
	}
	return false
}

func (s *supervisor) signal(members []process, sig syscall.Signal) {
	if s.Exited {
		s.Leftovers = max(s.Leftovers, len(members))
	} else if !slices.ContainsFunc(members, func(p process) bool { return p.pid == s.Pid }) {
		members = append(members, process{pid: s.Pid}) // it has left the session, or processes cannot be listed
	}
	s.family.signal(members, sig)
}
