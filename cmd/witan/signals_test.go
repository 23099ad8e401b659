package main

import (
	"bufio"
	"net/http"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
)

// TestSecondSignalEndsAtOnce stops a program that does not heed the first one.
func TestSecondSignalEndsAtOnce(t *testing.T) {
	cmd := exec.Command("stubborn")
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	lines := bufio.NewScanner(stdout)
	for _, want := range []string{"running", "received terminated"} {
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("it says %q, want %q (%v)", lines.Text(), want, lines.Err())
		}
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
	}
	_ = cmd.Wait() // the status is looked at below
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); !status.Signaled() || status.Signal() != syscall.SIGTERM {
		t.Errorf("it ended with %v", cmd.ProcessState)
	}
}

// TestInterruptInBackground starts a member as "witan &" in a script does.
func TestInterruptInBackground(t *testing.T) {
	p := launchCommand(t, exec.Command("sh", "-c", `trap "" INT; exec witan "$@"`, "sh", "--data-dir", t.TempDir(),
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:2379", "--listen-peer-urls", "http://127.0.0.1:0"))
	p.await(t)
	if status := p.stop(t, syscall.SIGINT); status.ExitStatus() != exitOK {
		t.Errorf("it ended with %v", p.cmd.ProcessState)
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
		status := p.stop(t, s)
		if !status.Signaled() || status.Signal() != s {
			t.Errorf("%v: ended with %v", s, p.cmd.ProcessState)
		}
		if !strings.Contains(p.logged(), "witan has stopped") {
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
		p := launch(t, t.TempDir(), flags...)
		p.awaitLog(t, started)
		eventually(t, "SIGHUP is logged", func() bool {
			if err := p.cmd.Process.Signal(syscall.SIGHUP); err != nil {
				t.Fatalf("%q: %v", flags, err)
			}
			return strings.Contains(p.logged(), "received SIGHUP")
		})
		if status := p.stop(t, syscall.SIGTERM); status.Signal() != syscall.SIGTERM {
			t.Errorf("%q: it ended with %v", flags, p.cmd.ProcessState)
		}
	}
}

func TestLibraryVariablesSavedOnWindows(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("witan", "--proxy=on", "--data-dir", t.TempDir(), "--listen-client-urls=http://127.0.0.1:0",
		"--initial-cluster", "a="+freeURL(t), "--trace-endpoint", freeURL(t))
	cmd.Env = append(cmd.Environ(), "OTEL_BSP_MAX_QUEUE_SIZE=600\r", "\ufeffOTEL_BSP_SCHEDULE_DELAY=soon\r")
	p := launchCommand(t, cmd)
	if p.await(t); strings.Contains(p.logged(), "QUEUE_SIZE") || !strings.Contains(p.logged(), `DELAY: \"soon\"`) {
		t.Error("want a warning of the delay only")
	}
}
