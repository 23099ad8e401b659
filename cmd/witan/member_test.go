package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestMemberInProcess runs a member in this process, as main does.
func TestMemberInProcess(t *testing.T) {
	leaks := goleak.IgnoreCurrent()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := testConfig(t)
	s := testService(t, c)
	p, err := s.openMember(ctx)
	if err != nil {
		t.Fatal(err)
	}
	p.announce()
	base := "http://" + p.clients[0].Addr().String()
	if code, body := put(t, base, "/a", "1"); code != http.StatusCreated {
		t.Errorf("PUT: %d %s", code, body)
	}
	if code, body := get(t, "http://"+p.clients[1].Addr().String()+"/v2/keys/a"); code != http.StatusOK {
		t.Errorf("GET on the second URL: %d %s", code, body)
	}
	cancel()
	if err := p.wait(ctx); err != nil {
		t.Errorf("wait: %v", err)
	}
	if err := p.close(); err != nil {
		t.Errorf("close: %v", err)
	}
	http.DefaultClient.CloseIdleConnections()
	goleak.VerifyNone(t, leaks)
}

// TestStopWhileStarting stops a member that is waiting for a second one.
func TestStopWhileStarting(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	peer := freeURL(t)
	args := []string{
		"--name", "a", "--data-dir", t.TempDir(),
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:2379",
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--initial-cluster", "a=" + peer + ",b=" + freeURL(t),
	}
	var log bytes.Buffer
	status := make(chan int, 1)
	go func() { status <- run(ctx, args, nil, io.Discard, zerolog.SyncWriter(&log)) }()
	waitForListener(t, peer)
	cancel()
	select {
	case got := <-status:
		if got != exitOK {
			t.Errorf("status %d, log:\n%s", got, log.String())
		}
	case <-time.After(testTimeout):
		t.Fatal("the member does not stop")
	}
}

// waitForListener waits until the URL accepts connections.
func waitForListener(t *testing.T, u string) {
	t.Helper()
	poll.UntilNil(t, func() error {
		conn, err := net.Dial("tcp", address(u))
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// testConfig is a valid configuration of a lone member on free ports.
func testConfig(t *testing.T) config.Config {
	t.Helper()
	c, _, err := config.Parse([]string{
		"--data-dir", t.TempDir(), "--listen-peer-urls", "http://127.0.0.1:0",
		"--listen-client-urls", "http://127.0.0.1:0,http://localhost:0", "--advertise-client-urls", "http://127.0.0.1:2379",
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c.Validate(), c.ValidateStart()); err != nil {
		t.Fatal(err)
	}
	return c
}

func testService(t *testing.T, c config.Config) *service {
	return &service{cfg: &c, log: command.NewLogger(simtest.LogWriter(t), "warn"), observer: observe.New(observe.Config{})}
}

// TestReadyLines checks the log lines that other projects' test suites wait for (docs/internals/v2-contract.md §5.9).
func TestReadyLines(t *testing.T) {
	p := startProcess(t, t.TempDir(), "--name", "infra1")
	for _, line := range []string{
		"etcdserver: published {Name:infra1 ClientURLs:[http://127.0.0.1:2379]} to cluster ",
		"etcdserver: set the initial cluster version to 3.7",
		"enabled capabilities for version 3.7",
		"ready to serve client requests",
	} {
		if !strings.Contains(p.Log(), line) {
			t.Errorf("the log lacks %q", line)
		}
	}
}

// A newcomer reads the log of the first start, so it is short and ends with the next step.
func TestLogOfFirstStart(t *testing.T) {
	p := startProcess(t, t.TempDir())
	console := "the console is at " + p.url + "/ui/"
	p.awaitLog(t, console)
	if before, _, _ := strings.Cut(p.Log(), console); strings.Count(before, `"level":"info"`) > 8 {
		t.Errorf("the start logs more than 8 lines:\n%s", p.Log())
	}
}

// A removed member exits with status 0 even if a request outlasts drainTime.
func TestRemovedWithRequestInProgress(t *testing.T) {
	t.Parallel()
	members := startMembers(t, membersNamed(t, "a", "b"), []string{t.TempDir(), t.TempDir()}, "--body-timeout=1h")
	a, b := members[0], members[1]
	conn, err := net.Dial("tcp", address(a.url))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(testTimeout))
	fmt.Fprint(conn, "PUT /v2/keys/k HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\n"+
		"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 9\r\n\r\n")
	if _, err := conn.Read(make([]byte, 64)); err != nil { // the handler now waits for the body
		t.Fatal(err)
	}
	id := idOf(t, a.url, "a")
	poll.Until(t, "a is removed", func() bool {
		code, _ := send(t, http.MethodDelete, b.url+"/v2/members/"+id)
		return code == http.StatusNoContent || code == http.StatusGone
	})
	a.AwaitExit(t)
	if got := a.Cmd.ProcessState.ExitCode(); got != exitOK {
		t.Errorf("exit status %d", got)
	}
}
