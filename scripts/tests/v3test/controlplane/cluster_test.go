package controlplane

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

var bin = flag.String("bin", "../../../../bin", "the `directory` with witanctl, test/apiserver, test/etcd-3.7 and test/etcdutl-3.7")

// cluster is the store of a control plane.
type cluster struct {
	*procs.Cluster
	command string // a link named etcd, which the members run
	ca      *tlstest.CA
	cert    tlstest.Cert      // of the clients
	probes  map[string]string // each member's URL for metrics and probes, by its name
}

// startCluster starts one member as kubeadm init does, and adds two as kubeadm join does.
func startCluster(t *testing.T, binary string, moreFlags ...string) *cluster {
	t.Helper()
	dir := t.TempDir()
	c := &cluster{command: filepath.Join(dir, "etcd"), ca: tlstest.NewCA(t), probes: map[string]string{}}
	c.cert = c.ca.Issue("kube-apiserver-etcd-client", tlstest.ClientOnly)
	c.install(t, binary)
	flags := func(m *procs.Member) []string { return append(c.kubeadmFlags(m), moreFlags...) }
	c.Cluster = servers.New(t, procs.Config{Binary: c.command, Dir: dir, HTTPS: true, Args: flags})
	t.Cleanup(func() {
		if t.Failed() {
			for _, m := range c.Members {
				t.Log(m.WithLog(fmt.Errorf("member %s", m.Client)))
			}
		}
	})
	for range 3 {
		c.join(t)
	}
	return c
}

// install makes binary the program that members start from now on.
func (c *cluster) install(t *testing.T, binary string) {
	t.Helper()
	target, err := filepath.Abs(binary)
	check(t, err)
	check(t, os.RemoveAll(c.command))
	check(t, os.Symlink(target, c.command))
}

// kubeadmFlags returns the flags of kubeadm's static pod for etcd 3.6 and later. TestKubeadmFlags compares them.
func (c *cluster) kubeadmFlags(m *procs.Member) []string {
	return append([]string{
		"--name=" + m.Name, "--data-dir=" + m.DataDir, "--initial-cluster=" + m.Initial,
		"--listen-client-urls=" + m.Client, "--advertise-client-urls=" + m.Client,
		"--listen-peer-urls=" + m.Peer, "--initial-advertise-peer-urls=" + m.Peer,
		"--client-cert-auth=true", "--trusted-ca-file=" + c.ca.File,
		"--peer-client-cert-auth=true", "--peer-trusted-ca-file=" + c.ca.File,
		"--listen-metrics-urls=" + c.probes[m.Name], "--snapshot-count=10000",
		"--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s",
	}, m.Flags...)
}

// join starts another member. All but the first begin as learners.
func (c *cluster) join(t *testing.T) {
	t.Helper()
	m, err := c.Add()
	check(t, err)
	server, peer := c.ca.Issue(m.Name), c.ca.Issue(m.Name)
	m.Flags = []string{"--cert-file=" + server.File, "--key-file=" + server.KeyFile, "--peer-cert-file=" + peer.File, "--peer-key-file=" + peer.KeyFile}
	m.Initial, c.probes[m.Name] = c.Initial(), "http://"+freeport.Address(t)
	if len(c.Members) == 1 {
		c.start(t, m)
		return
	}
	c.admit(t, m, c.client(t, c.Members[0].Client))
}

// admit adds a member without data as a learner, starts it, and promotes it.
func (c *cluster) admit(t *testing.T, m *procs.Member, through *clientv3.Client) {
	t.Helper()
	ctx := servers.Context(t)
	var added *clientv3.MemberAddResponse
	servers.Eventually(t, func() (err error) {
		added, err = through.MemberAddAsLearner(ctx, []string{m.Peer})
		return err
	})
	const existing = "--initial-cluster-state=existing"
	if !slices.Contains(m.Flags, existing) {
		m.Flags = append(m.Flags, existing)
	}
	check(t, m.Start())
	servers.Eventually(t, func() error {
		_, err := through.MemberPromote(ctx, added.Member.ID)
		return err
	})
	c.awaitReady(t, m)
}

// replace kills a member and deletes its data. It then removes the member and adds a new one at the same URLs,
// as kubeadm reset and kubeadm join do.
func (c *cluster) replace(t *testing.T, m *procs.Member) {
	t.Helper()
	ctx, other := servers.Context(t), c.client(t, c.others(m)[0].Client)
	status, err := other.Status(ctx, m.Client)
	check(t, err)
	check(t, m.Kill())
	check(t, os.RemoveAll(m.DataDir))
	servers.Eventually(t, func() error {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second) // etcd never answers if it has asked the dead leader
		defer cancel()
		_, err := other.MemberRemove(attempt, status.Header.MemberId)
		if errors.Is(err, rpctypes.ErrMemberNotFound) { // an attempt that timed out has taken effect
			return nil
		}
		return err
	})
	m.Initial = c.Initial()
	c.admit(t, m, other)
}

// others returns all members but one.
func (c *cluster) others(except *procs.Member) []*procs.Member {
	return slices.DeleteFunc(slices.Clone(c.Members), func(m *procs.Member) bool { return m == except })
}

// stopLeaderLast stops all members and returns the leader, whose data directory then has every write.
func (c *cluster) stopLeaderLast(t *testing.T) *procs.Member {
	t.Helper()
	leader := c.leader(t)
	for _, m := range c.others(leader) {
		check(t, m.Stop())
	}
	check(t, leader.Stop())
	return leader
}

// start starts members, and waits until they are ready.
func (c *cluster) start(t *testing.T, members ...*procs.Member) {
	t.Helper()
	for _, m := range members {
		check(t, m.Start())
	}
	for _, m := range members {
		c.awaitReady(t, m)
	}
}

// awaitReady waits until the member passes kubeadm's probes.
func (c *cluster) awaitReady(t *testing.T, m *procs.Member) {
	t.Helper()
	for _, path := range []string{"/readyz", "/livez"} {
		check(t, m.Await(servers.Context(t), 20*time.Millisecond, func(ctx context.Context) error {
			return call(ctx, http.DefaultClient, http.MethodGet, c.probes[m.Name]+path, nil, nil)
		}))
	}
}

// storageFlags returns the flags that connect an API server to the members.
func (c *cluster) storageFlags() []string {
	return []string{
		"--etcd-servers=" + strings.Join(servers.Endpoints(c.Cluster), ","),
		"--etcd-cafile=" + c.ca.File, "--etcd-certfile=" + c.cert.File, "--etcd-keyfile=" + c.cert.KeyFile,
	}
}

func (c *cluster) clientTLS() *tls.Config { return c.ca.ClientConfig(c.cert) }

// client returns an etcd client of these URLs, which is closed when the test ends.
func (c *cluster) client(t *testing.T, urls ...string) *clientv3.Client {
	t.Helper()
	client, err := clientv3.New(clientv3.Config{Endpoints: urls, TLS: c.clientTLS(), Logger: zap.NewNop()})
	check(t, err)
	t.Cleanup(func() { _ = client.Close() }) // it only repeats that the client is closed
	return client
}

// leader returns the member that says that it leads. All members must run.
func (c *cluster) leader(t *testing.T) (leader *procs.Member) {
	t.Helper()
	ctx, client := servers.Context(t), c.client(t, c.Members[0].Client)
	servers.Eventually(t, func() error {
		for _, m := range c.Members {
			if status, err := client.Status(ctx, m.Client); err == nil && status.Leader == status.Header.MemberId {
				leader = m
				return nil
			}
		}
		return procs.ErrNoLeader
	})
	return leader
}

// replaceByEtcd exports a backup or a data directory, restores the file for each stopped member, and starts etcd with the members' flags.
func (c *cluster) replaceByEtcd(t *testing.T, from string, exportFlags ...string) {
	t.Helper()
	dir := t.TempDir()
	snapshot := filepath.Join(dir, "snapshot.db")
	run(t, servers.Binary(), append([]string{"export", "--from", from, "--to", snapshot}, exportFlags...)...)
	for _, m := range c.Members {
		m.DataDir = filepath.Join(filepath.Dir(c.command), m.Name+".etcd")
		run(t, filepath.Join(*bin, "test/etcdutl-3.7"), "snapshot", "restore", snapshot, "--name", m.Name, "--data-dir", m.DataDir,
			"--initial-cluster", c.Initial(), "--initial-advertise-peer-urls", m.Peer)
	}
	c.install(t, filepath.Join(*bin, "test/etcd-3.7"))
	c.start(t, c.Members...)
}

// stored describes each of the API server's objects as the store has it. It fails the test if an Event's lease does not run.
func (c *cluster) stored(t *testing.T) map[string]string {
	t.Helper()
	ctx, client := servers.Context(t), c.client(t, servers.Endpoints(c.Cluster)...)
	all, err := client.Get(ctx, "/registry/", clientv3.WithPrefix())
	check(t, err)
	keys, leases := map[string]string{}, map[int64]bool{}
	for _, kv := range all.Kvs {
		keys[string(kv.Key)] = fmt.Sprintf("created %d, modified %d, version %d, lease %x, %q", kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease, kv.Value)
		if strings.HasPrefix(string(kv.Key), "/registry/events/") {
			leases[kv.Lease] = true
		}
	}
	if len(leases) == 0 {
		t.Fatalf("none of the %d keys is an Event", len(keys))
	}
	for id := range leases {
		if lease, err := client.TimeToLive(ctx, clientv3.LeaseID(id)); err != nil || lease.TTL <= 0 {
			t.Fatalf("the lease %x of an Event does not run: %v, %v", id, lease, err)
		}
	}
	return keys
}

// awaitCompaction waits until the API server has compacted the store's present revision.
func (c *cluster) awaitCompaction(t *testing.T) {
	t.Helper()
	ctx, client := servers.Context(t), c.client(t, servers.Endpoints(c.Cluster)...)
	now, err := client.Get(ctx, "key")
	check(t, err)
	servers.Eventually(t, func() error {
		if _, err := client.Get(ctx, "key", clientv3.WithRev(now.Header.Revision)); !errors.Is(err, rpctypes.ErrCompacted) {
			return errors.Join(fmt.Errorf("revision %d is not compacted", now.Header.Revision), err)
		}
		return nil
	})
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(servers.Context(t), program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
