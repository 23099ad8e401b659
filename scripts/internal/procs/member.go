package procs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

// Member is one server, with the URLs and files that it keeps across restarts.
type Member struct {
	ID      int
	Name    string
	Client  string // URL
	Peer    string // URL
	Listen  string // URL behind the proxy at Peer; "" without Config.Links
	Seam    Seam   // "" unless the binary was built with -tags torture
	DataDir string
	Log     string // file, appended to by every start

	Initial string   // --initial-cluster of the next start
	State   string   // --initial-cluster-state of the next start
	Flags   []string // more flags for this member

	config    *Config
	runsOther bool // the next start runs Config.OtherBinary

	process        *launch.Process
	exitExpected   bool   // the running process was told to exit
	unexpectedExit string // describes the last unexpected exit, if any
	status         int    // exit status of that exit
}

func killWhen(cancelled <-chan struct{}, p *launch.Process) {
	select {
	case <-cancelled:
		p.Kill()
	case <-p.Done():
	}
}

// signalTimeout limits the wait for a signal to take effect. A process cannot end while its disk stalls.
const signalTimeout = 2 * time.Minute

// Start starts the member's process. It does not wait until the member serves.
func (m *Member) Start() error {
	if m.Running() {
		return fmt.Errorf("procs: %s is running already", m.Name)
	}
	cmd := exec.Command(m.config.binary(m), m.config.args(m)...)             //nolint:gosec // the binary is what the caller asked to test
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: runtime.GOOS == "linux"} // elsewhere Ctrl-C must reach it, or it would stay
	cmd.Env = cleanEnvironment(os.Environ())
	if limit := m.config.MaxClusterVersion; limit != 0 {
		cmd.Env = append(cmd.Env, fmt.Sprint("WITAN_MAX_CLUSTER_VERSION=", limit))
	}
	if m.config.FlushOften {
		cmd.Env = append(cmd.Env, "TORTURE_FLUSH_OFTEN=1")
	}
	if m.Seam != "" {
		cmd.Env = append(cmd.Env, seamVariable+"="+Address(string(m.Seam)))
	}
	p, err := launch.Start(cmd, m.Log)
	if err != nil {
		return fmt.Errorf("procs: start %s: %w", m.Name, err)
	}
	m.process, m.exitExpected = p, false
	return nil
}

// Init makes m the first member of a cluster, with the key and root's password that are in dir.
func (m *Member) Init(ctx context.Context, dir string) error {
	cmd := exec.CommandContext(ctx, m.config.binary(m), append([]string{"init", "--from", dir}, m.config.args(m)...)...)
	cmd.Env = cleanEnvironment(os.Environ())
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("procs: init %s: %w: %s", m.Name, err, out)
	}
	return nil
}

// cleanEnvironment removes the variables that would configure a server.
func cleanEnvironment(env []string) []string {
	return slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, "ETCD_") || strings.HasPrefix(v, "WITAN_") })
}

// Running reports whether the process exists, even if it is paused. It records an unexpected exit.
func (m *Member) Running() bool {
	if m.process != nil && m.process.Exited() {
		if state := m.process.Cmd.ProcessState; !m.exitExpected {
			m.unexpectedExit, m.status = state.String(), state.ExitCode()
		}
		m.process = nil
	}
	return m.process != nil
}

// Pid returns the process ID, or 0 if the member is not running.
func (m *Member) Pid() int {
	if !m.Running() {
		return 0
	}
	return m.process.Cmd.Process.Pid
}

// Kill sends SIGKILL and waits until the process has exited. It fails if the member is not running.
func (m *Member) Kill() error {
	if err := m.terminate(syscall.SIGKILL); err != nil {
		return err
	}
	return m.wait()
}

// Stop is like Kill, with SIGTERM.
func (m *Member) Stop() error {
	if err := m.terminate(syscall.SIGTERM); err != nil {
		return err
	}
	return m.wait()
}

// Pause stops the process with SIGSTOP and verifies that the kernel has stopped it.
func (m *Member) Pause() error {
	if err := m.sendSignal(syscall.SIGSTOP); err != nil {
		return err
	}
	for end := time.Now().Add(signalTimeout); time.Now().Before(end); time.Sleep(time.Millisecond) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.Pid()))
		if err != nil {
			return fmt.Errorf("procs: pause %s: %w", m.Name, err)
		}
		if _, after, ok := strings.Cut(string(stat), ") "); ok && strings.HasPrefix(after, "T") {
			return nil
		}
	}
	return fmt.Errorf("procs: %s was not stopped by SIGSTOP", m.Name)
}

// Resume continues a paused process.
func (m *Member) Resume() error { return m.sendSignal(syscall.SIGCONT) }

// terminate sends a signal that ends the process.
func (m *Member) terminate(s syscall.Signal) error {
	if err := m.sendSignal(s); err != nil {
		return err
	}
	m.exitExpected = true
	return nil
}

func (m *Member) sendSignal(s syscall.Signal) error {
	if !m.Running() {
		return fmt.Errorf("procs: %s: %w", m.Name, errNotRunning)
	}
	if err := m.process.Signal(s); err != nil {
		return fmt.Errorf("procs: %s to %s: %w", s, m.Name, err)
	}
	return nil
}

var errNotRunning = errors.New("is not running")

func (m *Member) wait() error {
	p := m.process
	if p == nil {
		return fmt.Errorf("procs: %s: %w", m.Name, errNotRunning)
	}
	select {
	case <-p.Done():
		m.process = nil
		return nil
	case <-time.After(signalTimeout):
		return fmt.Errorf("procs: %s did not end within %v", m.Name, signalTimeout)
	}
}

// WaitExit waits until the process exits by itself and returns its exit status, or -1 for a signal.
// This exit then no longer counts as unexpected.
func (m *Member) WaitExit(ctx context.Context) (int, error) {
	p := m.process
	if p == nil && m.unexpectedExit != "" { // Running has already seen the exit
		m.unexpectedExit = ""
		return m.status, nil
	}
	if p == nil {
		return 0, fmt.Errorf("procs: %s: %w", m.Name, errNotRunning)
	}
	state, err := p.Wait(ctx)
	if err != nil {
		return 0, fmt.Errorf("procs: %s has not ended: %w", m.Name, err)
	}
	m.process = nil
	return state.ExitCode(), nil
}

// destroy kills the process, if there is one, and waits for it.
func (m *Member) destroy() {
	if m.Running() {
		m.process.Kill()
		m.process = nil
	}
}
