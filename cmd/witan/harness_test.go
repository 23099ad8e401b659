package main

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// testTimeout is how long anything may take before a test gives up.
const testTimeout = poll.Limit

// process is witan running as a child process.
type process struct {
	*launch.Child
	url     string // of its client port, set by await
	awaited int    // how many ports await has seen
}

// startProcess starts a member with its data in dir and returns when it is
// ready to serve.
func startProcess(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	p := launchMember(t, dir, flags...)
	p.await(t)
	return p
}

// launchMember starts a member that may have to wait for others before it is ready.
func launchMember(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	return launchCommand(t, memberCommand(dir, flags...))
}

func memberCommand(dir string, flags ...string) *exec.Cmd {
	return exec.Command("witan", append([]string{
		"--data-dir", dir,
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:2379",
		"--listen-peer-urls", "http://127.0.0.1:0",
	}, flags...)...)
}

// launchCommand is launchMember for a command line of the test's own.
func launchCommand(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	return &process{Child: launch.ForTest(t, cmd)}
}

var readyLine = regexp.MustCompile(`"message":"ready to serve client requests on ([^"]+)"`)

// await returns when the member is ready to serve at one more port.
func (p *process) await(t *testing.T) {
	t.Helper()
	var lines [][]string
	p.Await(t, "witan is ready", func() bool {
		lines = readyLine.FindAllStringSubmatch(p.Log(), -1)
		return len(lines) > p.awaited
	})
	p.url = lines[p.awaited][1]
	p.awaited++
}

// awaitLog waits until the log contains text.
func (p *process) awaitLog(t *testing.T, text string) {
	t.Helper()
	p.Await(t, "the log says "+text, func() bool { return strings.Contains(p.Log(), text) })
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
		members[i] = launchMember(t, dir, append(settings[i], flags...)...)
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
