package main

import (
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// TestSecondSignalEndsAtOnce stops a program that does not heed the first one.
func TestSecondSignalEndsAtOnce(t *testing.T) {
	p := launchCommand(t, exec.Command("stubborn"))
	p.awaitLog(t, "running\n")
	if err := p.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	p.awaitLog(t, "running\nreceived terminated\n")
	if status := p.Stop(t, syscall.SIGTERM); !status.Signaled() || status.Signal() != syscall.SIGTERM {
		t.Errorf("it ended with %v", p.Cmd.ProcessState)
	}
}

// TestHangupLetsAnExportCleanUp ends an export that waits for the rest of its input.
func TestHangupLetsAnExportCleanUp(t *testing.T) {
	// Children inherit an ignored SIGHUP ("nohup make test"), but not one that is caught.
	_, restore := signal.NotifyContext(t.Context(), syscall.SIGHUP)
	defer restore()
	dir := t.TempDir()
	cmd := exec.Command("witan", "export", "--from", "-", "--to", filepath.Join(dir, "snapshot.db"))
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	p := launchCommand(t, cmd)
	files := func() int { entries, _ := os.ReadDir(dir); return len(entries) }
	poll.Until(t, "it has begun its file", func() bool { return files() > 0 })
	if status := p.Stop(t, syscall.SIGHUP); status.Signal() != syscall.SIGHUP || files() > 0 {
		t.Errorf("it ended with %v, and left %d files", p.Cmd.ProcessState, files())
	}
}

// TestInterruptInBackground starts a member as "witan &" in a script does.
func TestInterruptInBackground(t *testing.T) {
	p := launchCommand(t, exec.Command("sh", "-c", `trap "" INT; exec witan "$@"`, "sh", "--data-dir", t.TempDir(),
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:2379", "--listen-peer-urls", "http://127.0.0.1:0"))
	p.await(t)
	if status := p.Stop(t, syscall.SIGINT); status.ExitStatus() != exitOK {
		t.Errorf("it ended with %v", p.Cmd.ProcessState)
	}
}

// TestGracefulShutdown expects a clean stop that the parent sees as death by
// the signal, and the data to be there at the next start.
func TestGracefulShutdown(t *testing.T) {
	// Children inherit an ignored SIGINT ("make test &"), but not one that is caught.
	_, restore := signal.NotifyContext(t.Context(), syscall.SIGINT)
	defer restore()
	dir := t.TempDir()
	for i, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		p := startProcess(t, dir, "--initial-cluster-state", []string{"new", "existing"}[i])
		if i > 0 {
			if code, body := get(t, p.url+"/v2/keys/kept"); code != http.StatusOK || !strings.Contains(body, `"value":"yes"`) {
				t.Errorf("after the restart: %d %s", code, body)
			}
		}
		if code, body := put(t, p.url, "/kept", "yes"); code/100 != 2 {
			t.Fatalf("PUT: %d %s", code, body)
		}
		status := p.Stop(t, s)
		if !status.Signaled() || status.Signal() != s {
			t.Errorf("%v: ended with %v", s, p.Cmd.ProcessState)
		}
		if !strings.Contains(p.Log(), "witan has stopped") {
			t.Errorf("%v: the member was not closed in order", s)
		}
	}
}

// TestHangupEndsNoServer signals a member and a gateway without TLS, and a member that is starting.
func TestHangupEndsNoServer(t *testing.T) {
	t.Parallel()
	for started, flags := range map[string][]string{
		"ready to serve": nil,
		"proxy: ":        {"--proxy=on", "--initial-cluster", "a=" + freeURL(t)},
		"witan starts":   membersNamed(t, "a", "absent")[0],
	} {
		p := launchMember(t, t.TempDir(), flags...)
		p.awaitLog(t, started)
		poll.Until(t, "SIGHUP is logged", func() bool {
			if err := p.Signal(syscall.SIGHUP); err != nil {
				t.Fatalf("%q: %v", flags, err)
			}
			return strings.Contains(p.Log(), "received SIGHUP")
		})
		if status := p.Stop(t, syscall.SIGTERM); status.Signal() != syscall.SIGTERM {
			t.Errorf("%q: it ended with %v", flags, p.Cmd.ProcessState)
		}
	}
}

func TestLibraryVariablesSavedOnWindows(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("witan", "--proxy=on", "--data-dir", t.TempDir(), "--listen-client-urls=http://127.0.0.1:0",
		"--initial-cluster", "a="+freeURL(t), "--trace-endpoint", freeURL(t))
	cmd.Env = append(cmd.Environ(), "OTEL_BSP_MAX_QUEUE_SIZE=600\r", "\ufeffOTEL_BSP_SCHEDULE_DELAY=soon\r")
	p := launchCommand(t, cmd)
	if p.await(t); strings.Contains(p.Log(), "QUEUE_SIZE") || !strings.Contains(p.Log(), `DELAY: \"soon\"`) {
		t.Error("want a warning of the delay only")
	}
}
