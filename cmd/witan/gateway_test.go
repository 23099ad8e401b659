package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// endpointsOf returns the members that a gateway uses, in order of preference.
func endpointsOf(t *testing.T, gateway string) []string {
	t.Helper()
	var response struct{ Endpoints []string }
	_, body := get(t, gateway+"/v2/config/local/proxy")
	if err := json.Unmarshal([]byte(body), &response); err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	return response.Endpoints
}

// memberAt returns the member with this client URL.
func memberAt(t *testing.T, flags [][]string, u string) int {
	t.Helper()
	i := slices.IndexFunc(flags, func(f []string) bool { return slices.Contains(f, u) })
	if i < 0 {
		t.Fatalf("no member is at %s", u)
	}
	return i
}

// writer writes increasing numbers to one key through a gateway. Only acked may be read while it
// runs.
type writer struct {
	acked    atomic.Int64    // the last acknowledged number
	all      []int64         // all acknowledged numbers
	failures map[string]bool // responses to failed writes
}

// run writes until stop is closed. An undocumented error response fails the test.
func (w *writer) run(t *testing.T, base string, stop <-chan struct{}) {
	w.failures = map[string]bool{}
	for n := 1; ; n++ {
		select {
		case <-stop:
			return
		default:
		}
		status, body := put(t, base, "/load/count", strconv.Itoa(n))
		var e struct {
			ErrorCode int
			Cause     string
		}
		_ = json.Unmarshal([]byte(body), &e) // invalid JSON ends in the default case
		switch {
		case status == http.StatusOK || status == http.StatusCreated:
			w.acked.Store(int64(n))
			w.all = append(w.all, int64(n))
		case status == http.StatusInternalServerError && e.ErrorCode == 300,
			status == http.StatusBadGateway && strings.HasPrefix(e.Cause, "proxy: "):
			w.failures[fmt.Sprint(status, " ", e.ErrorCode, " ", e.Cause)] = true
		default:
			t.Errorf("write %d: %d %s", n, status, body)
			return
		}
	}
}

// follow long-polls the writer's key through a gateway and passes each value to seen, until the
// value "last".
func follow(t *testing.T, base string, seen func(int64)) {
	for index := uint64(1); ; {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
			fmt.Sprintf("%s/v2/keys/load?wait=true&recursive=true&waitIndex=%d", base, index), nil)
		if err != nil {
			t.Error(err)
			return
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Errorf("watch from %d: %v", index, err)
			return
		}
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if resp.StatusCode != http.StatusOK || err != nil {
			t.Errorf("watch from %d: %s %s %v", index, resp.Status, body, err)
			return
		}
		if len(body) == 0 {
			continue // its member is gone: ask again
		}
		var event struct {
			Node struct {
				Value         string
				ModifiedIndex uint64
			}
		}
		if err := json.Unmarshal(body, &event); err != nil {
			t.Errorf("watch from %d: %s: %v", index, body, err)
			return
		}
		if event.Node.Value == "last" {
			return
		}
		n, _ := strconv.ParseInt(event.Node.Value, 10, 64)
		seen(n)
		index = event.Node.ModifiedIndex + 1
	}
}

// TestGatewayUnderLoad kills the member that the gateway uses, three times, during writes and
// watches. Clients must see only documented errors, and each event exactly once.
func TestGatewayUnderLoad(t *testing.T) {
	flags, dirs := membersNamed(t, "a", "b", "c"), []string{t.TempDir(), t.TempDir(), t.TempDir()}
	members := startMembers(t, flags, dirs)
	initial := flags[0][len(flags[0])-1] // of --initial-cluster
	g := startProcess(t, t.TempDir(), "--proxy", "on", "--initial-cluster", initial, "--proxy-refresh-interval", "500", "--proxy-failure-wait", "500")
	poll.Until(t, "the gateway knows all members", func() bool { return len(endpointsOf(t, g.url)) == 3 })
	g.awaitLog(t, "proxy: endpoints found [")

	var w writer
	var values []int64 // read only after followed is closed
	stop, written, followed := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() { defer close(written); w.run(t, g.url, stop) }()
	go func() { defer close(followed); follow(t, g.url, func(n int64) { values = append(values, n) }) }()
	progress := func(what string) {
		t.Helper()
		from := w.acked.Load()
		poll.Until(t, "writes "+what, func() bool { return w.acked.Load() > from+20 })
	}
	progress("with all members")
	for range 3 {
		i := memberAt(t, flags, endpointsOf(t, g.url)[0])
		members[i].Stop(t, syscall.SIGKILL)
		progress("without " + flags[i][1])
		members[i] = startProcess(t, dirs[i], flags[i]...)
		progress("with " + flags[i][1] + " again")
	}
	close(stop)
	<-written
	poll.Until(t, "the last write", func() bool { code, _ := put(t, g.url, "/load/last", "last"); return code/100 == 2 })
	<-followed
	if !slices.IsSorted(values) || len(slices.Compact(slices.Clone(values))) != len(values) {
		t.Error("events came twice or out of order")
	}
	for _, n := range w.all {
		if _, ok := slices.BinarySearch(values, n); !ok {
			t.Errorf("write %d was acknowledged and not seen", n)
		}
	}
	_, body := get(t, g.url+"/v2/keys/load/count?quorum=true")
	if last := strconv.FormatInt(values[len(values)-1], 10); !strings.Contains(body, `"value":"`+last+`"`) {
		t.Errorf("the last event was %s, the key says %s", last, body)
	}
	for response := range w.failures {
		t.Logf("a write got: %s", response)
	}
	t.Logf("%d writes acknowledged, %d events", len(w.all), len(values))
}

// TestGatewayFollows replaces the only member of a cluster through the gateway, and restarts the
// gateway from its saved list of members.
func TestGatewayFollows(t *testing.T) {
	first := append(peerFlags(t, "a"), clientFlags(t)...)
	a := startProcess(t, t.TempDir(), first...)
	dir := t.TempDir()
	g := startProcess(t, dir, "--proxy", "on", "--initial-cluster", "a="+first[3], "--proxy-refresh-interval", "200")
	poll.Until(t, "the gateway knows a", func() bool { return slices.Equal(endpointsOf(t, g.url), []string{a.url}) })

	second := append(peerFlags(t, "b"), clientFlags(t)...)
	if code, body := post(t, g.url+"/v2/members", `{"peerURLs":["`+second[3]+`"]}`); code != http.StatusCreated {
		t.Fatalf("POST: %d %s", code, body)
	}
	b := startProcess(t, t.TempDir(), append(second, "--initial-cluster", "a="+first[3]+",b="+second[3], "--initial-cluster-state", "existing")...)
	poll.Until(t, "the gateway knows both", func() bool { return len(endpointsOf(t, g.url)) == 2 })

	id := idOf(t, g.url, "a") // once: a DELETE that fails may still have removed it
	poll.Until(t, "a is removed", func() bool {
		code, _ := send(t, http.MethodDelete, g.url+"/v2/members/"+id)
		return code == http.StatusNoContent || code == http.StatusGone
	})
	a.AwaitExit(t)
	if got := a.Cmd.ProcessState.ExitCode(); got != exitOK {
		t.Errorf("a ended with %d", got)
	}
	poll.Until(t, "the gateway knows b alone", func() bool { return slices.Equal(endpointsOf(t, g.url), []string{b.url}) })
	poll.Until(t, "b answers", func() bool { code, _ := put(t, g.url, "/k", "v"); return code/100 == 2 })

	if status := g.Stop(t, syscall.SIGTERM); status.Signal() != syscall.SIGTERM || !strings.Contains(g.Log(), "witan has stopped") {
		t.Errorf("the gateway ended with %v", g.Cmd.ProcessState)
	}
	again := startProcess(t, dir, "--proxy", "off") // the directory is a gateway's
	poll.Until(t, "the gateway is back", func() bool {
		body, ok := tryGet(t, again.url+"/v2/keys/k")
		return ok && strings.Contains(body, `"value":"v"`)
	})
	again.awaitLog(t, "belongs to a gateway")
	again.awaitLog(t, filepath.Join(dir, "proxy", "cluster"))
}

func idOf(t *testing.T, base, name string) string {
	t.Helper()
	var list struct{ Members []struct{ ID, Name string } }
	_, body := get(t, base+"/v2/members")
	if err := json.Unmarshal([]byte(body), &list); err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	for _, m := range list.Members {
		if m.Name == name {
			return m.ID
		}
	}
	t.Fatalf("%s is not among %s", name, body)
	return ""
}

func TestReadOnlyGateway(t *testing.T) {
	f := append(peerFlags(t, "a"), clientFlags(t)...)
	a := startProcess(t, t.TempDir(), f...)
	g := startProcess(t, t.TempDir(), "--proxy", "readonly", "--initial-cluster", "a="+f[3])
	put(t, a.url, "/k", "v")
	poll.Until(t, "the gateway reads", func() bool {
		body, ok := tryGet(t, g.url+"/v2/keys/k")
		return ok && strings.Contains(body, `"value":"v"`)
	})
	if code, body := put(t, g.url, "/k", "w"); code != http.StatusNotImplemented || !strings.Contains(body, "for reading only") {
		t.Errorf("PUT: %d %s", code, body)
	}
}

// A gateway applies its own lists of hosts and origins, and names the access flags that it cannot apply.
func TestGatewayAccessFlags(t *testing.T) {
	f := slices.Concat(peerFlags(t, "a"), clientFlags(t), []string{"--bcrypt-cost=4", "--auth-guest=all", "--host-whitelist=*"})
	startProcess(t, t.TempDir(), f...)
	g := startProcess(t, t.TempDir(), "--proxy=on", "--initial-cluster", "a="+f[3],
		"--host-whitelist=127.0.0.1,kv.example", "--cors=http://app.example", "--audit-log=-", "--enable-pprof")
	poll.Until(t, "the gateway reads", func() bool {
		body, ok := tryGet(t, g.url+"/v2/keys/")
		return ok && strings.Contains(body, `"action"`)
	})
	for _, flag := range []string{"--audit-log", "--enable-pprof"} {
		g.awaitLog(t, flag+" has no effect on a gateway")
	}
	for _, tc := range []struct {
		method, path, body, host, origin, site string
		want                                   int
	}{
		{"PUT", "/v2/auth/users/root", `{"user":"root","password":"pw"}`, "kv.example", "", "", 201},
		{"PUT", "/v2/auth/enable", "", "KV.example:80", "", "", 200},
		{"GET", "/v2/keys/", "", "evil.example", "", "", 421},
		{"GET", "/v2/config/local/proxy", "", "evil.example", "", "", 421},
		{"POST", "/v2/keys/q", "", "kv.example", "http://kv.example", "", 201},
		{"POST", "/v2/keys/q", "", "kv.example", "http://app.example", "cross-site", 201},
		{"POST", "/v2/keys/q", "", "kv.example", "http://evil.example", "", 403},
		{"POST", "/v2/keys/q", "", "kv.example", "", "cross-site", 403},
	} {
		req, err := http.NewRequestWithContext(t.Context(), tc.method, g.url+tc.path, strings.NewReader(tc.body))
		if err != nil {
			t.Fatal(err)
		}
		req.Host, req.Header = tc.host, http.Header{"Origin": {tc.origin}, "Sec-Fetch-Site": {tc.site}}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if resp.StatusCode != tc.want {
			t.Errorf("%+v: got %s", tc, resp.Status)
		}
	}
}

// A gateway notifies systemd even if no member is reachable.
func TestGatewayTellsSystemd(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "notify")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	t.Setenv("NOTIFY_SOCKET", socket)
	g := startProcess(t, t.TempDir(), "--proxy", "on", "--initial-cluster", "a="+freeURL(t))
	if err := conn.SetReadDeadline(time.Now().Add(testTimeout)); err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 64)
	for _, want := range []string{"READY=1", "STOPPING=1"} {
		n, err := conn.Read(b)
		if err != nil || string(b[:n]) != want {
			t.Errorf("systemd got %q, %v, want %s", b[:n], err, want)
		}
		if want != "READY=1" {
			break
		}
		if code, body := get(t, g.url+"/readyz"); code != http.StatusServiceUnavailable {
			t.Errorf("/readyz: %d %s", code, body)
		}
		g.Stop(t, syscall.SIGTERM)
	}
}

// TestGatewayMistakes starts gateways with invalid settings.
func TestGatewayMistakes(t *testing.T) {
	busy := startProcess(t, t.TempDir())
	broken := t.TempDir()
	touch(t, filepath.Join(broken, "proxy", "cluster"))
	for flags, want := range map[string]string{
		"--initial-cluster a=tcp://h:1":    "only http, https, unix and unixs are served",
		"--initial-cluster a=h:1":          "--initial-cluster: ",
		"--listen-client-urls " + busy.url: "--listen-client-urls: " + busy.url,
		"--data-dir " + broken:             "is not a list of peer URLs",
		"--discovery http://127.0.0.1:1/v2/keys/x --initial-cluster a=http://h:1": "exclude each other",
	} {
		args := append([]string{"--proxy", "on", "--data-dir", t.TempDir(), "--listen-client-urls", "http://127.0.0.1:0"}, strings.Fields(flags)...)
		out, err := exec.Command("witan", args...).CombinedOutput()
		var exit *exec.ExitError
		if !errors.As(err, &exit) || exit.ExitCode() != exitFailed || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v\n%s", flags, err, out)
		}
	}
}

// TestPagesThroughGateway runs the requests of the tutorial and of the page about gateways against
// one.
func TestPagesThroughGateway(t *testing.T) {
	binaries.Program(t, "curl")
	f := append(peerFlags(t, "default"), clientFlags(t)...)
	a := startProcess(t, t.TempDir(), f...)
	g := startProcess(t, t.TempDir(), "--proxy", "on", "--initial-cluster", "default="+f[3])
	poll.Until(t, "the gateway is ready", func() bool { _, ok := tryGet(t, g.url+"/readyz"); return ok })
	const shownClient, shownPeer = "http://127.0.0.1:2379", "http://127.0.0.1:2380"
	shown := strings.NewReplacer(a.url, shownClient, f[3], shownPeer)
	for _, all := range [][]example{tutorialRequests(t), examples(t, "../../docs/proxy.md")} {
		if len(all) < 3 {
			t.Fatalf("found only %d examples", len(all))
		}
		for _, e := range all {
			command := strings.ReplaceAll(e.command, shownClient, g.url)
			out, err := exec.CommandContext(t.Context(), "sh", "-c", command+" --silent --show-error --max-time 30").Output()
			if err != nil {
				t.Fatalf("%s: %v", e.command, err)
			}
			if got := strings.TrimRight(shown.Replace(string(out)), "\n"); !matches(e.want, got) {
				t.Errorf("%s\n got %s\nwant %s", e.command, got, e.want)
			}
		}
	}
}
