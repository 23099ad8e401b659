//go:build e2e

package coordinate

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// jobScript starts processes that are hard to end, and writes their ids and its own to the file pids.
const jobScript = `
stubborn='trap "" HUP INT QUIT TERM TSTP TTIN TTOU; echo $$ >> pids; exec sleep 300'
sh -c "$stubborn" &
(sh -c "$stubborn" &)
(setsid sh -c "$stubborn" &)
echo $$ >> pids
exec sleep 300
`

// ctlScript runs witanctl and writes its id to the file ctl.
const ctlScript = `ulimit -c 0; echo $$ > ctl; exec witanctl "$@"`

// session is a program in a session and a directory of its own, usually with a pseudo-terminal.
type session struct {
	*testing.T
	dir      string
	env      []string
	keyboard *os.File // nil without a terminal
}

func newSession(t *testing.T, endpoint string) *session {
	s := &session{T: t, dir: t.TempDir()}
	s.env = append(os.Environ(), "PATH="+filepath.Dir(binaries.Binary(t, "witanctl"))+":"+os.Getenv("PATH"), "PS1=$ ", "TERM=dumb", "HISTFILE=",
		"WITANCTL_ENDPOINTS="+endpoint, "WITANCTL_TIMEOUT=1m", "WITANCTL_TOTAL_TIMEOUT=1m", "NAME=/"+filepath.Base(filepath.Dir(s.dir)))
	check(t, os.WriteFile(filepath.Join(s.dir, "job.sh"), []byte(jobScript), 0o600))
	check(t, os.WriteFile(filepath.Join(s.dir, "ctl.sh"), []byte(ctlScript), 0o600))
	t.Cleanup(func() {
		for _, pid := range append(s.pids("pids"), s.pids("ctl")...) {
			if s.runs(pid) {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
		if t.Failed() {
			t.Logf("the screen:\n%s", s.read("screen"))
		}
	})
	return s
}

func (s *session) command(argv ...string) *exec.Cmd {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = s.dir, s.env, &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// startInTerminal starts a program on a new terminal, whose output goes to the file screen.
func (s *session) startInTerminal(argv ...string) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	check(s.T, err)
	s.Cleanup(func() { _ = master.Close() })
	raw, err := master.SyscallConn() // Fd would make reads block Close
	check(s.T, err)
	var number int
	check(s.T, raw.Control(func(fd uintptr) {
		check(s.T, unix.IoctlSetPointerInt(int(fd), unix.TIOCSPTLCK, 0))
		number, err = unix.IoctlGetInt(int(fd), unix.TIOCGPTN)
	}))
	check(s.T, err)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	check(s.T, err)
	defer tty.Close()
	cmd := s.command(argv...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setctty = tty, tty, tty, true
	launch.ForTest(s.T, cmd)
	screen, err := os.Create(filepath.Join(s.dir, "screen"))
	check(s.T, err)
	go func() {
		defer screen.Close()
		_, _ = io.Copy(screen, master)
	}()
	s.keyboard = master
}

// shell starts an interactive bash and types a line.
func (s *session) shell(line string) {
	s.startInTerminal(binaries.Program(s.T, "bash"), "--norc", "--noprofile", "--noediting", "-i", "-b")
	s.press(line + "\n")
}

func (s *session) press(keys string) {
	_, err := s.keyboard.WriteString(keys)
	check(s.T, err)
}

// run runs a line outside the terminal and returns its output.
func (s *session) run(line string) string {
	out, _ := s.command("sh", "-c", line).CombinedOutput()
	return string(out)
}

func (s *session) read(file string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, file))
	return string(text)
}

func (s *session) await(file, pattern string) {
	s.Helper()
	re := regexp.MustCompile(pattern)
	binaries.Eventually(s.T, file+" matches "+pattern, func() bool { return re.MatchString(s.read(file)) })
}

func (s *session) pids(file string) (pids []int) {
	for word := range strings.FieldsSeq(s.read(file)) {
		pid, _ := strconv.Atoi(word)
		pids = append(pids, pid)
	}
	return pids
}

// runs reports whether a process exists, is no zombie, and belongs to this test.
func (s *session) runs(pid int) bool {
	dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
	return dir == s.dir
}

// awaitJob returns when job.sh has started all its processes.
func (s *session) awaitJob() []int {
	s.Helper()
	s.await("pids", `^(\d+\n){4}$`)
	return s.pids("pids")
}

func (s *session) running(pids []int) (n int) {
	for _, pid := range pids {
		if s.runs(pid) {
			n++
		}
	}
	return n
}

func (s *session) awaitGone(pids []int) {
	s.Helper()
	binaries.Eventually(s.T, "the processes are gone", func() bool { return s.running(pids) == 0 })
}

// awaitStopped waits until the process whose id is in a file is stopped.
func (s *session) awaitStopped(file string) {
	s.Helper()
	binaries.Eventually(s.T, file+" is stopped", func() bool {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.pids(file)[0]))
		return strings.Contains(string(stat), ") T ")
	})
}

func (s *session) signal(sig syscall.Signal) { check(s.T, syscall.Kill(s.pids("ctl")[0], sig)) }

// awaitKeys waits until the directory $NAME has so many keys.
func (s *session) awaitKeys(n int) {
	s.Helper()
	binaries.Eventually(s.T, fmt.Sprint("there are ", n, " keys"), func() bool { return s.run("witanctl ls --count $NAME") == fmt.Sprintln(n) })
}
