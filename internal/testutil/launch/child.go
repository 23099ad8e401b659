package launch

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// shownLog is how many bytes from the end of a log a failed test shows.
const shownLog = 16 << 10

// Child is the process of a test. Restart is not safe for concurrent use with any other method.
type Child struct{ *Process }

// ForTest starts cmd, and kills it when the test ends. If the test has failed, it shows the end of the log.
// Under -short it skips the test; see SkipIfShort.
func ForTest(tb testing.TB, cmd *exec.Cmd) *Child {
	tb.Helper()
	SkipIfShort(tb)
	c := new(Child)
	c.start(tb, cmd, filepath.Join(tb.TempDir(), "log"))
	tb.Cleanup(func() {
		if c.Kill(); tb.Failed() {
			log := c.Log()
			tb.Logf("the log of %s ends:\n%s", c.Cmd, log[max(0, len(log)-shownLog):])
		}
	})
	return c
}

// Piped is ForTest for a test that reads the standard output as it comes. The process blocks while the pipe is full.
// A read fails after poll.Limit; what was written can still be read after the exit.
func Piped(tb testing.TB, cmd *exec.Cmd) (*Child, io.Reader) {
	tb.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		tb.Fatal(err)
	}
	defer w.Close()
	tb.Cleanup(func() { _ = r.Close() })
	cmd.Stdout = w
	return ForTest(tb, cmd), limitedWait{r}
}

// limitedWait is a pipe whose reads fail after poll.Limit.
type limitedWait struct{ pipe *os.File }

func (l limitedWait) Read(p []byte) (int, error) {
	if err := l.pipe.SetReadDeadline(time.Now().Add(poll.Limit)); err != nil {
		return 0, err
	}
	return l.pipe.Read(p)
}

// Restart kills the process if it runs, and starts cmd in its place, with the same log.
func (c *Child) Restart(tb testing.TB, cmd *exec.Cmd) {
	tb.Helper()
	c.Kill()
	c.start(tb, cmd, c.logFile)
}

func (c *Child) start(tb testing.TB, cmd *exec.Cmd, logFile string) {
	tb.Helper()
	p, err := Start(cmd, logFile)
	if err != nil {
		tb.Fatal(err)
	}
	c.Process = p
}

// Await is poll.Until, but fails at once if the process has exited and the condition is still false.
func (c *Child) Await(tb testing.TB, what string, condition func() bool) {
	tb.Helper()
	poll.Until(tb, what, func() bool {
		exited := c.Exited() // read first: its last act may make the condition true
		ok := condition()
		if exited && !ok {
			tb.Fatalf("waiting until %s: the process has ended: %v", what, c.Cmd.ProcessState)
		}
		return ok
	})
}

// AwaitExit waits until the process has exited, and returns how.
func (c *Child) AwaitExit(tb testing.TB) syscall.WaitStatus {
	tb.Helper()
	poll.Until(tb, filepath.Base(c.Cmd.Path)+" has exited", c.Exited)
	return c.Cmd.ProcessState.Sys().(syscall.WaitStatus)
}

// Stop sends a signal, and then is AwaitExit.
func (c *Child) Stop(tb testing.TB, s os.Signal) syscall.WaitStatus {
	tb.Helper()
	if err := c.Signal(s); err != nil {
		tb.Fatal(err)
	}
	return c.AwaitExit(tb)
}
