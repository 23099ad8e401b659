package main

import (
	"bytes"
	"errors"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestListenSaysWhichAddressIsTaken(t *testing.T) {
	taken, err := listen(t.Context(), "listen-client-urls", []string{"http://127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken[0].Close() }()
	busy := "http://" + taken[0].Addr().String()

	free := freeURL(t)
	_, err = listen(t.Context(), "listen-client-urls", []string{free, busy})
	if !errors.Is(err, syscall.EADDRINUSE) || !strings.HasPrefix(err.Error(), "--listen-client-urls: "+busy+": ") {
		t.Fatalf("got %v", err)
	}
	again, err := listen(t.Context(), "listen-client-urls", []string{free})
	if err != nil {
		t.Fatalf("the first address was not given back: %v", err)
	}
	_ = again[0].Close()
}

func TestConnectionsLimitUnsentBytes(t *testing.T) {
	ports, err := listen(t.Context(), "listen-client-urls", []string{"http://127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer closeAll(ports)
	client, err := new(net.Dialer).DialContext(t.Context(), "tcp", ports[0].Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	conn, err := ports[0].Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	socket, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var limit int
	var optErr error
	err = socket.Control(func(fd uintptr) {
		limit, optErr = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT)
	})
	if err = errors.Join(err, optErr); err != nil || limit != maxUnsent {
		t.Errorf("the limit is %d, want %d: %v", limit, maxUnsent, err)
	}
}

// At --listen-metrics-urls, members and gateways serve probes but not keys.
func TestMetricsURLs(t *testing.T) {
	at, atGateway, peers := freeURL(t), freeURL(t), freeURL(t)
	startProcess(t, t.TempDir(), "--listen-metrics-urls", at, "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers)
	startProcess(t, t.TempDir(), "--proxy=on", "--initial-cluster", "default="+peers, "--listen-metrics-urls", atGateway)
	for _, u := range []string{at, atGateway} {
		poll.Until(t, "it answers", func() bool { body, ok := tryGet(t, u+"/livez"); return ok && strings.Contains(body, "ok") })
		if status, _ := get(t, u+"/v2/keys"); status != http.StatusNotFound {
			t.Errorf("%s/v2/keys: %d", u, status)
		}
	}
}

// TestPortInUse starts a member where another one listens.
func TestPortInUse(t *testing.T) {
	p := startProcess(t, t.TempDir())
	out, err := exec.Command("witan", "--data-dir", t.TempDir(), "--listen-peer-urls", "http://127.0.0.1:0",
		"--listen-client-urls", p.url, "--advertise-client-urls", p.url).CombinedOutput()
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != exitFailed {
		t.Fatalf("got %v", err)
	}
	if want := "--listen-client-urls: " + p.url + ": "; !bytes.Contains(out, []byte(want)) {
		t.Errorf("the address is not named:\n%s", out)
	}
}

func TestChosenPortsAreAdvertised(t *testing.T) {
	ports, err := listen(t.Context(), "listen-client-urls", []string{freeURL(t), "https://127.0.0.1:0", "http://localhost:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer closeAll(ports)
	got := withChosenPorts([]string{"http://127.0.0.1:0", "https://127.0.0.1:0", "http://h:1", "unix://localhost:0"}, ports)
	want := []string{"http://" + ports[2].Addr().String(), "https://" + ports[1].Addr().String(), "http://h:1", "unix://localhost:0"}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestBrowserURL(t *testing.T) {
	for _, c := range []struct{ served, advertised, want string }{
		{"http://127.0.0.1:1", "http://localhost:2379", "http://127.0.0.1:1"},
		{"http://[::]:1", "unix://a:1 http://kv.example:1", "http://kv.example:1"},
		{"https://127.0.0.1:1", "https://kv.example:1", "https://kv.example:1"},
		{"unix://a:1 http://0.0.0.0:1", "", "http://localhost:1"},
		{"unix://a:1", "http://localhost:2379", ""},
	} {
		if got := browserURL(strings.Fields(c.served), strings.Fields(c.advertised)); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
