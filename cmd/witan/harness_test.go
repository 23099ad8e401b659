package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/freeport"
)

// testTimeout is how long anything may take before a test gives up.
const testTimeout = 60 * time.Second

// process is witan running as a child process.
type process struct {
	cmd   *exec.Cmd
	url   string        // of its client port, set by await
	ready chan string   // its client ports, as it opens them
	done  chan struct{} // closed when it has ended

	mu  sync.Mutex
	log bytes.Buffer // guarded by mu
}

// startProcess starts a member with its data in dir and returns when it is
// ready to serve.
func startProcess(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	p := launch(t, dir, flags...)
	p.await(t)
	return p
}

// launch starts a member that may have to wait for others before it is ready.
func launch(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	return launchCommand(t, exec.Command("witan", append([]string{
		"--data-dir", dir,
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:2379",
		"--listen-peer-urls", "http://127.0.0.1:0",
	}, flags...)...))
}

// launchCommand is launch for a command line of the test's own.
func launchCommand(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{cmd: cmd, ready: make(chan string, 8), done: make(chan struct{})}
	stderr, err := p.cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go p.read(stderr)
	t.Cleanup(func() {
		_ = p.cmd.Process.Kill() // it may have ended long ago
		<-p.done
		if t.Failed() {
			t.Logf("log of witan:\n%s", p.logged())
		}
	})
	return p
}

// await returns when the member is ready to serve.
func (p *process) await(t *testing.T) {
	t.Helper()
	select {
	case p.url = <-p.ready:
	case <-p.done:
		t.Fatalf("witan ended: %v", p.cmd.ProcessState)
	case <-time.After(testTimeout):
		t.Fatal("witan is not ready")
	}
}

// read keeps the log and sends the URL of every "ready" line.
func (p *process) read(stderr io.Reader) {
	lines := bufio.NewScanner(stderr)
	for lines.Scan() {
		p.mu.Lock()
		p.log.WriteString(lines.Text() + "\n")
		p.mu.Unlock()
		var line struct{ Message string }
		if json.Unmarshal(lines.Bytes(), &line) != nil {
			continue // a panic is not JSON
		}
		if u, ok := strings.CutPrefix(line.Message, "ready to serve client requests on "); ok {
			p.ready <- u
		}
	}
	_ = p.cmd.Wait() // the tests look at ProcessState
	close(p.done)
}

// awaitLog waits until the log contains text.
func (p *process) awaitLog(t *testing.T, text string) {
	t.Helper()
	eventually(t, "the log says "+text, func() bool { return strings.Contains(p.logged(), text) })
}

// logged returns the log as far as it has come through the pipe. That is certain only up to the
// "ready" line after await, and to the end after stop. Use awaitLog for other lines.
func (p *process) logged() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.String()
}

// stop sends a signal and waits for the end.
func (p *process) stop(t *testing.T, s syscall.Signal) syscall.WaitStatus {
	t.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
	select {
	case <-p.done:
	case <-time.After(testTimeout):
		t.Fatalf("witan still runs after %v", s)
	}
	return p.cmd.ProcessState.Sys().(syscall.WaitStatus)
}

// put writes a key and returns the status and the body.
func put(t *testing.T, base, key, value string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, base+"/v2/keys"+key,
		strings.NewReader(url.Values{"value": {value}}.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return do(t, req)
}

func get(t *testing.T, u string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, u, nil)
	if err != nil {
		t.Fatal(err)
	}
	return do(t, req)
}

func do(t *testing.T, req *http.Request) (int, string) {
	t.Helper()
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(body)
}

func post(t *testing.T, u, body string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, u, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	return do(t, req)
}

func send(t *testing.T, method, u string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, u, nil)
	if err != nil {
		t.Fatal(err)
	}
	return do(t, req)
}

// tryGet is get for a server that may not have started.
func tryGet(t *testing.T, u string) (body string, ok bool) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, u, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", false
	}
	defer func() { _ = resp.Body.Close() }()
	var b bytes.Buffer
	_, err = b.ReadFrom(resp.Body)
	return b.String(), err == nil && resp.StatusCode == http.StatusOK
}

// eventually polls ok until it is true, and fails the test after testTimeout.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(testTimeout); !ok(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for: %s", what)
		}
	}
}

// ready waits for members and returns their client URLs.
func ready(t *testing.T, members []*process) []string {
	t.Helper()
	urls := make([]string, len(members))
	for i, m := range members {
		m.await(t)
		urls[i] = m.url
	}
	return urls
}

// peerFlags returns the flags for a name and a reserved peer URL.
func peerFlags(t *testing.T, name string) []string {
	t.Helper()
	peer := freeURL(t)
	return []string{"--name", name, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer}
}

// clientFlags returns the flags to listen on and advertise a reserved client URL.
func clientFlags(t *testing.T) []string {
	t.Helper()
	client := freeURL(t)
	return []string{"--listen-client-urls", client, "--advertise-client-urls", client}
}

// membersNamed returns the flags of the members of a new cluster.
func membersNamed(t *testing.T, names ...string) [][]string {
	t.Helper()
	var settings [][]string
	var all []string
	for _, name := range names {
		f := append(peerFlags(t, name), clientFlags(t)...)
		settings, all = append(settings, f), append(all, name+"="+f[3])
	}
	for i := range settings {
		settings[i] = append(settings[i], "--initial-cluster", strings.Join(all, ","))
	}
	return settings
}

// startMembers starts a cluster in dirs, which may already hold data.
func startMembers(t *testing.T, settings [][]string, dirs []string, flags ...string) []*process {
	t.Helper()
	members := make([]*process, len(dirs))
	for i, dir := range dirs {
		members[i] = launch(t, dir, append(settings[i], flags...)...)
	}
	ready(t, members)
	return members
}

// freeURL returns a URL whose port is reserved until the test ends.
func freeURL(t *testing.T) string {
	t.Helper()
	return "http://" + freeport.Address(t)
}

// address returns the HOST:PORT that a member listens on for a valid URL.
func address(raw string) string {
	ports, _ := cluster.Ports([]string{raw})
	return ports[0].Address
}

// touch makes an empty file and the directories it is in.
func touch(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
}
