package releasetest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// release is a line of scripts/releases.txt.
type release struct {
	commit   string
	name     string
	promises []string
}

func (r release) has(promise string) bool { return slices.Contains(r.promises, promise) }

func (r release) file(name string) string { return filepath.Join("testdata", r.commit, name) }

// clusterVersion returns the newest cluster version that the release supports. Not every release adds a format.
func (r release) clusterVersion() (version int) {
	for _, f := range formats.All {
		if slices.Compare(numbersOf(f.Release), numbersOf(r.name)) <= 0 {
			version = max(version, f.Cluster)
		}
	}
	return version
}

func numbersOf(release string) []int {
	n := make([]int, 3)
	_, _ = fmt.Sscanf(release, "%d.%d.%d", &n[0], &n[1], &n[2])
	return n
}

// releases returns those that make a promise. There is at least one.
func releases(t *testing.T, promise string) (found []release) {
	t.Helper()
	text, err := os.ReadFile("../../releases.txt")
	must(t, err)
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 0 && f[0] != "#" && slices.Contains(f[2:], promise) {
			found = append(found, release{f[0], f[1], f[2:]})
		}
	}
	if len(found) == 0 {
		t.Fatalf("no release promises %q", promise)
	}
	return found
}

// lastRelease returns the release whose programs must keep working, and whose members work beside this build's.
func lastRelease(t *testing.T) release {
	t.Helper()
	all := releases(t, "data")
	return all[len(all)-1]
}

// building has a mutex for each commit: the first test compiles it, and the others find it done.
var building sync.Map

// build compiles the programs of the release from git's history, and returns their directory.
func (r release) build(t *testing.T) string {
	t.Helper()
	if only := os.Getenv("WITANTEST_RELEASE"); only != "" && only != r.commit {
		t.Skipf("only the release %s is built; make e2e builds all", only)
	}
	if dir := os.Getenv("WITANTEST_BIN"); dir != "" {
		if _, err := os.Stat(filepath.Join(dir, r.commit)); err == nil {
			return filepath.Join(dir, r.commit)
		}
	}
	mu, _ := building.LoadOrStore(r.commit, new(sync.Mutex))
	mu.(*sync.Mutex).Lock()
	defer mu.(*sync.Mutex).Unlock()
	source, _ := run(t, "../../release-source.sh", r.commit)
	bin := strings.TrimSpace(source) + "/bin/"
	run(t, "env", "CGO_ENABLED=0", "GOGC=200", "go", "-C", strings.TrimSpace(source), "build", "-buildvcs=false", "-pgo=off",
		launch.QuickFlag, launch.QuickStdFlag, "-ldflags=-w", "-o", bin, "./cmd/...")
	return bin
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run returns the standard output and error of a command that must succeed.
func run(t *testing.T, program string, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %q: %v\n%s%s", program, args, err, &out, &errs)
	}
	return out.String(), errs.String()
}

// newCluster prepares members that end with the test.
func newCluster(t *testing.T, c procs.Config) *procs.Cluster {
	t.Helper()
	c.Kind, c.Dir = procs.Witan, t.TempDir()
	cluster, err := procs.New(c)
	must(t, err)
	t.Cleanup(cluster.Close)
	return cluster
}

// initial member are the flags from which the ids in all samples are derived. A single member never
// connects to its own peer URL.
var founder = []string{
	"--name", "m0", "--initial-advertise-peer-urls", "http://sample.invalid:2380",
	"--initial-cluster", "m0=http://sample.invalid:2380", "--initial-cluster-token", "sample",
}

// newMember prepares the one member of a sample.
func newMember(t *testing.T, binary string, groups int, flags ...string) *procs.Member {
	t.Helper()
	extra := slices.Concat(founder, []string{"--advertise-client-urls", "http://sample.invalid:2379"}, flags)
	return newCluster(t, procs.Config{Binary: binary, Members: 1, Groups: groups, Extra: extra}).Members[0]
}

func start(t *testing.T, members ...*procs.Member) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, m := range members {
		must(t, m.Start())
	}
	for _, m := range members {
		if err := m.Ready(ctx); err != nil {
			t.Fatal(m.WithLog(err))
		}
	}
}

var client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}

// request sends a form or JSON as a user whose password is "pw", or as a guest if user is "".
func request(t *testing.T, m *procs.Member, user, method, target, body string) (status int, answer string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, m.Client+target, strings.NewReader(body))
	must(t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if strings.HasPrefix(body, "{") {
		req.Header.Set("Content-Type", "application/json")
	}
	if user != "" {
		req.SetBasicAuth(user, "pw")
	}
	resp, err := client.Do(req)
	must(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	must(t, err)
	return resp.StatusCode, string(text)
}

// succeed is request as root, for a request that must succeed.
func succeed(t *testing.T, m *procs.Member, method, target, body string) string {
	t.Helper()
	status, answer := request(t, m, "root", method, target, body)
	if status >= http.StatusMultipleChoices {
		t.Fatalf("%s: %s %.100s: %d %s", m.Name, method, target, status, answer)
	}
	return answer
}
