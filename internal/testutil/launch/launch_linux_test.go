package launch

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestLogSpansRestarts(t *testing.T) {
	KeepInShort(t)
	c := ForTest(t, exec.Command("sh", "-c", "echo one; exec sleep 600"))
	c.Await(t, "it logs", func() bool { return c.Log() != "" })
	piped := exec.Command("sh", "-c", "ulimit -f 0; echo two >&2; exit 3")
	piped.Stderr = io.Discard
	c.Restart(t, piped)
	if code := c.AwaitExit(t).ExitStatus(); code != 3 || c.Log() != "one\ntwo\n" {
		t.Errorf("exit status %d, log %q", code, c.Log())
	}
}

func TestPipedOutputOutlastsTheProcess(t *testing.T) {
	KeepInShort(t)
	c, out := Piped(t, exec.Command("sh", "-c", "echo one; echo two >&2"))
	c.AwaitExit(t)
	if got, err := io.ReadAll(out); err != nil || string(got) != "one\n" || c.Log() != "two\n" {
		t.Errorf("output %q, %v, log %q", got, err, c.Log())
	}
}

func TestChildGetsHangupsUnderNohup(t *testing.T) {
	KeepInShort(t)
	signal.Ignore(syscall.SIGHUP)
	defer signal.Reset(syscall.SIGHUP)
	if status := ForTest(t, exec.Command("sh", "-c", "kill -HUP $$")).AwaitExit(t); status.Signal() != syscall.SIGHUP {
		t.Errorf("the child has outlived SIGHUP, and exited with %d", status.ExitStatus())
	}
}

func TestGroupEndsWithItsLeader(t *testing.T) {
	KeepInShort(t)
	cmd := exec.Command("sh", "-c", "sleep 600 &")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	_, out := Piped(t, cmd)
	if _, err := io.ReadAll(out); err != nil {
		t.Errorf("sleep still holds the pipe: %v", err)
	}
}

// fatal records that a test would have failed.
type fatal struct {
	testing.TB
	message chan string
}

func (f fatal) Fatalf(format string, args ...any) {
	f.message <- fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestAwaitEndsWithTheProcess(t *testing.T) {
	KeepInShort(t)
	f := fatal{t, make(chan string, 1)}
	c := ForTest(t, exec.Command("sh", "-c", "exit 3"))
	var waiting sync.WaitGroup
	waiting.Go(func() { c.Await(f, "never", func() bool { return false }) })
	waiting.Wait()
	if got := <-f.message; !strings.Contains(got, "exit status 3") {
		t.Error(got)
	}
}

// The parent is this test binary once more. It starts its child from a thread that then ends.
func TestChildDiesWithItsParentOnly(t *testing.T) {
	const variable = "LAUNCH_TEST_LOG"
	if log := os.Getenv(variable); log != "" {
		started := make(chan *Process)
		go func() {
			runtime.LockOSThread()
			p, _ := Start(exec.Command("sh", "-c", "echo $$; exec sleep 600"), log)
			started <- p
		}()
		<-(<-started).Done()
		return
	}
	KeepInShort(t)
	log := filepath.Join(t.TempDir(), "log")
	t.Setenv(variable, log)
	parent := ForTest(t, exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$"))
	var pid int
	parent.Await(t, "the child runs", func() bool {
		text, _ := os.ReadFile(log)
		_, err := fmt.Sscan(string(text), &pid)
		return err == nil
	})
	if status := parent.Stop(t, syscall.SIGKILL); !status.Signaled() {
		t.Error("the child has ended before its parent")
	}
	poll.Until(t, "the child is dead", func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return err != nil || strings.Contains(string(stat), ") Z")
	})
}
