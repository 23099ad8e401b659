package binaries

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// Member is one server process. Its methods are not safe for concurrent use.
type Member struct {
	Name    string
	URL     string // the client URL
	PeerURL string
	DataDir string

	t     testing.TB
	argv  []string
	child *launch.Child // nil before the first start
}

// Cluster is the members of one cluster.
type Cluster []*Member

// URLs returns the client URLs of the members.
func (c Cluster) URLs() []string {
	urls := make([]string, len(c))
	for i, m := range c {
		urls[i] = m.URL
	}
	return urls
}

// Start starts a cluster of one member with further flags, and waits until it is healthy.
func Start(t testing.TB, flags ...string) *Member {
	t.Helper()
	return StartCluster(t, 1, flags...)[0]
}

// StartCluster starts members named m0, m1, … and waits until all are healthy.
func StartCluster(t testing.TB, size int, flags ...string) Cluster {
	t.Helper()
	return startCluster(t, Binary(t, "witan"), size, flags)
}

// StartEtcd is [Start] for the installed etcd with its v2 API; see [Program].
func StartEtcd(t testing.TB, flags ...string) *Member {
	t.Helper()
	return startCluster(t, Program(t, "etcd"), 1, append([]string{"--enable-v2"}, flags...))[0]
}

// StartGateway starts a gateway to the cluster of a member, and waits until it is healthy.
func StartGateway(t testing.TB, to *Member, flags ...string) *Member {
	t.Helper()
	g := newMember(t, Binary(t, "witan"), "gateway")
	g.argv = append(append(g.argv, "--proxy", "on", "--initial-cluster", to.Name+"="+to.PeerURL), flags...)
	g.Restart()
	g.AwaitHealthy()
	return g
}

func startCluster(t testing.TB, program string, size int, flags []string) Cluster {
	t.Helper()
	cluster := make(Cluster, size)
	peers := make([]string, size)
	for i := range cluster {
		m := newMember(t, program, fmt.Sprintf("m%d", i))
		m.PeerURL = "http://" + FreeAddr(t)
		cluster[i], peers[i] = m, m.Name+"="+m.PeerURL
	}
	for _, m := range cluster {
		m.argv = append(m.argv, "--advertise-client-urls", m.URL, "--listen-peer-urls", m.PeerURL,
			"--initial-advertise-peer-urls", m.PeerURL, "--initial-cluster", strings.Join(peers, ","))
		m.argv = append(m.argv, flags...)
		m.Restart()
	}
	for _, m := range cluster {
		m.AwaitHealthy()
	}
	return cluster
}

func newMember(t testing.TB, program, name string) *Member {
	m := &Member{Name: name, URL: "http://" + FreeAddr(t), DataDir: filepath.Join(t.TempDir(), "data"), t: t}
	m.argv = []string{program, "--name", name, "--data-dir", m.DataDir, "--listen-client-urls", m.URL}
	return m
}

// Restart kills the member if it runs, and starts it with the same data and
// ports, and further flags. It does not wait; see [Member.AwaitHealthy].
func (m *Member) Restart(flags ...string) {
	m.t.Helper()
	m.argv = append(m.argv, flags...)
	cmd := exec.Command(m.argv[0], m.argv[1:]...) //nolint:gosec // the arguments come from tests
	if m.child == nil {
		m.child = launch.ForTest(m.t, cmd)
	} else {
		m.child.Restart(m.t, cmd)
	}
}

// AwaitHealthy waits until the member's /health responds with 200.
func (m *Member) AwaitHealthy() {
	m.t.Helper()
	probe := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	m.child.Await(m.t, m.Name+" is healthy", func() bool {
		resp, err := probe.Get(m.URL + "/health")
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	})
}

// Kill ends the member with SIGKILL and waits until it is gone.
func (m *Member) Kill() { m.child.Kill() }

// Signal sends a signal to the member.
func (m *Member) Signal(sig os.Signal) {
	m.t.Helper()
	if err := m.child.Signal(sig); err != nil {
		m.t.Fatal(err)
	}
}

// Log returns what the member has logged.
func (m *Member) Log() string { return m.child.Log() }

// FreeAddr returns a loopback HOST:PORT that is reserved until the test ends.
func FreeAddr(t testing.TB) string { return freeport.Address(t) }

// Eventually polls a condition, and fails the test if it is not true within a minute.
func Eventually(t testing.TB, what string, condition func() bool) {
	t.Helper()
	poll.Until(t, what, condition)
}
