// Package clustertest runs whole clusters in one process for tests.
//
// In a test of internal/testutil/simtest they run on its fake clock and network, and otherwise in real time on loopback.
package clustertest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// simulatedMemory gives a member in simulated time the smallest buffers. Clearing those of the full size
// takes a third of the CPU of a test.
const simulatedMemory = 64 << 20

// Options says what cluster to start.
type Options struct {
	Members      int // default 1
	Groups       int // default 1
	EventHistory int // default cluster.DefaultConfig's
	// SnapshotCount is the number of log entries between snapshots.
	SnapshotCount uint64
}

// Cluster is a cluster of members in this process. Only the test's goroutine may call its methods.
type Cluster struct {
	tb      testing.TB
	configs []cluster.Config
	Nodes   []*cluster.Node // nil where a member is stopped
}

// Start starts a cluster and stops it at the end of the test.
func Start(tb testing.TB, o Options) *Cluster {
	tb.Helper()
	c := Prepare(tb, o)
	c.Restart(all(len(c.configs))...)
	return c
}

// Restore starts a cluster that is made of a backup.
func Restore(tb testing.TB, o Options, backup []byte) *Cluster {
	tb.Helper()
	c := Prepare(tb, o)
	for _, cfg := range c.configs {
		if _, err := offline.Restore(tb.Context(), cfg.Offline(), bytes.NewReader(backup), offline.DefaultIndexBump); err != nil {
			tb.Fatalf("restore %s: %v", cfg.Name, err)
		}
	}
	c.Restart(all(len(c.configs))...)
	return c
}

// Prepare configures a cluster without starting it; Restart starts its members. The cluster is
// stopped at the end of the test.
func Prepare(tb testing.TB, o Options) *Cluster {
	tb.Helper()
	c := &Cluster{tb: tb}
	dir := tb.TempDir()
	peers := make([]cluster.Peer, max(o.Members, 1))
	for i := range peers {
		cfg := cluster.DefaultConfig()
		c.place(&cfg, dir)
		peers[i], cfg.InitialCluster = cluster.Peer{Name: cfg.Name, URLs: cfg.AdvertisePeerURLs}, peers
		cfg.Groups = max(o.Groups, 1)
		if o.EventHistory > 0 {
			cfg.EventHistory = o.EventHistory
		}
		if o.SnapshotCount > 0 {
			cfg.SnapshotCount = o.SnapshotCount
		}
		if simtest.Of(tb) != nil {
			cfg.MemoryLimit = simulatedMemory
		}
		cfg.Logger = zerolog.New(simtest.LogWriter(tb)).Level(zerolog.InfoLevel).With().Timestamp().Logger()
		c.configs = append(c.configs, cfg)
	}
	c.Nodes = make([]*cluster.Node, len(peers))
	tb.Cleanup(c.stopAll)
	return c
}

// place gives the next member a name, a directory in dir, addresses, and in simulated time a host.
func (c *Cluster) place(cfg *cluster.Config, dir string) {
	cfg.PeerHosts.Listed = []string{"*"} // the loopback addresses stand for those of separate machines
	i := len(c.configs)
	if w := simtest.Of(c.tb); w != nil {
		host := w.NewHost()
		cfg.PeerNetwork, cfg.SyncDelay = host, host.Sync
	}
	cfg.Name = fmt.Sprintf("m%d", i)
	cfg.DataDir = filepath.Join(dir, cfg.Name)
	cfg.AdvertiseClientURLs = []string{fmt.Sprintf("http://127.0.0.1:%d", 1000+i)}
	c.newPeerURL(cfg)
}

func (c *Cluster) newPeerURL(cfg *cluster.Config) {
	network := simtest.NetworkOf(c.tb)
	if host, ok := cfg.PeerNetwork.(*simtest.Host); ok {
		network = host
	}
	cfg.ListenPeerURLs = []string{"http://" + network.FreeAddress()}
	cfg.AdvertisePeerURLs = cfg.ListenPeerURLs
}

// Host returns the machine of a member in simulated time, whose links and disk a test can slow down.
func (c *Cluster) Host(i int) *simtest.Host {
	c.tb.Helper()
	host, ok := c.configs[i].PeerNetwork.(*simtest.Host)
	if !ok {
		c.tb.Fatal("only a cluster that was started inside simtest.Run has hosts")
	}
	return host
}

// Stop closes member i.
func (c *Cluster) Stop(i int) {
	c.tb.Helper()
	n := c.Nodes[i]
	c.Nodes[i] = nil
	if err := n.Close(); err != nil {
		c.tb.Fatalf("stop member %d: %v", i, err)
	}
}

// Crash ends member i as the others see kill -9: its connections are reset at once, and it hands nothing over.
// It works only in simulated time, and returns while the member's goroutines still run. The function that it returns
// waits for their end, and must be called before a Restart. The member's files are those of a clean stop.
func (c *Cluster) Crash(i int) (reap func()) {
	c.tb.Helper()
	n := c.Nodes[i]
	c.Nodes[i] = nil
	c.SetLinks(i, simtest.Link{Firewall: simtest.Reject})
	closed := make(chan error, 1)
	go func() { closed <- n.Close() }()
	reap = sync.OnceFunc(func() {
		if err := <-closed; err != nil {
			c.tb.Errorf("stop member %d: %v", i, err)
		}
		c.SetLinks(i, simtest.Link{})
	})
	c.tb.Cleanup(reap)
	return reap
}

// SetLinks changes the links between member i and all others, in both directions.
func (c *Cluster) SetLinks(i int, l simtest.Link) {
	c.tb.Helper()
	for other := range c.configs {
		if other != i {
			simtest.SetLinks([]*simtest.Host{c.Host(i)}, []*simtest.Host{c.Host(other)}, l)
		}
	}
}

// Restart starts stopped members and returns when they have caught up.
func (c *Cluster) Restart(members ...int) {
	c.tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), poll.Limit)
	defer cancel()
	errs := make([]error, len(members))
	var wg sync.WaitGroup
	for j, i := range members {
		c.spareReserve(c.configs[i].DataDir)
		wg.Go(func() { c.Nodes[i], errs[j] = cluster.Open(ctx, c.configs[i]) })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		c.tb.Fatalf("start members %v: %v", members, err)
	}
}

// spareReserve gives a member in simulated time a reserve file of one block, which it takes for its own.
// Allocating the 100 MB of a real reserve would take a tenth of the CPU of a test.
func (c *Cluster) spareReserve(dir string) {
	c.tb.Helper()
	if simtest.Of(c.tb) == nil {
		return
	}
	if err := errors.Join(datadir.Create(dir), os.WriteFile(filepath.Join(dir, datadir.ReserveFile), []byte{0}, 0o600)); err != nil {
		c.tb.Fatal(err)
	}
}

// Join adds a member to the running cluster through member by, starts it, and
// returns its number when it has caught up.
func (c *Cluster) Join(by int) int {
	c.tb.Helper()
	return c.join(c.Nodes[by].AddMember)
}

// JoinLearner is like Join, for a member that stays a learner. It first waits for the cluster version
// that has learners.
func (c *Cluster) JoinLearner(by int) int {
	c.tb.Helper()
	Eventually(c.tb, "the cluster's version has risen", func() bool {
		s := c.Nodes[by].Status().Upgrade
		return s.Cluster == s.Supported
	})
	return c.join(c.Nodes[by].AddLearner)
}

func (c *Cluster) join(add func(context.Context, cluster.PeerURLs) (cluster.Member, error)) int {
	c.tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), poll.Limit)
	defer cancel()
	cfg := c.next()
	if _, err := add(ctx, cfg.AdvertisePeerURLs); err != nil {
		c.tb.Fatalf("add member %s: %v", cfg.Name, err)
	}
	return c.startJoining(ctx, cfg)
}

// next returns the configuration for a new member that joins the running ones.
func (c *Cluster) next() cluster.Config {
	cfg := c.configs[0]
	c.place(&cfg, filepath.Dir(cfg.DataDir))
	cfg.Join, cfg.InitialCluster = cluster.JoinExisting, nil
	for _, n := range c.Nodes {
		if n == nil {
			continue
		}
		for _, m := range n.Members() {
			cfg.InitialCluster = append(cfg.InitialCluster, cluster.Peer{Name: m.Name, URLs: m.PeerURLs})
		}
		break
	}
	cfg.InitialCluster = append(cfg.InitialCluster, cluster.Peer{Name: cfg.Name, URLs: cfg.AdvertisePeerURLs})
	return cfg
}

func (c *Cluster) startJoining(ctx context.Context, cfg cluster.Config) int {
	c.tb.Helper()
	n, err := cluster.Open(ctx, cfg)
	if err != nil {
		c.tb.Fatalf("start member %s: %v", cfg.Name, err)
	}
	c.configs, c.Nodes = append(c.configs, cfg), append(c.Nodes, n)
	return len(c.Nodes) - 1
}

// Config returns the configuration of a member, to be changed before a Restart.
func (c *Cluster) Config(i int) *cluster.Config { return &c.configs[i] }

// Eventually polls a condition until it holds, for a minute at most.
func Eventually(tb testing.TB, what string, condition func() bool) {
	tb.Helper()
	poll.Until(tb, what, condition)
}

func (c *Cluster) stopAll() {
	if w := simtest.Of(c.tb); w != nil {
		w.Heal() // a member cannot close on a stalled disk
	}
	var wg sync.WaitGroup
	for _, n := range c.Nodes {
		if n != nil {
			wg.Go(func() {
				if err := n.Close(); err != nil {
					c.tb.Errorf("stop: %v", err)
				}
			})
		}
	}
	wg.Wait()
}

func all(n int) []int {
	var is []int
	for i := range n {
		is = append(is, i)
	}
	return is
}

// Move gives a stopped member other peer URLs and returns them.
func (c *Cluster) Move(i int) []string {
	c.tb.Helper()
	c.newPeerURL(&c.configs[i])
	return c.configs[i].AdvertisePeerURLs
}

// MoveData renames the data directory of a stopped member.
func (c *Cluster) MoveData(i int) {
	c.tb.Helper()
	old := c.configs[i].DataDir
	c.configs[i].DataDir += "-moved"
	if err := os.Rename(old, c.configs[i].DataDir); err != nil {
		c.tb.Fatal(err)
	}
}

// CopyData copies the data directory of a stopped member and returns the path of the copy.
func (c *Cluster) CopyData(i int) string {
	c.tb.Helper()
	dir := filepath.Join(c.tb.TempDir(), "copy")
	if err := os.CopyFS(dir, os.DirFS(c.configs[i].DataDir)); err != nil {
		c.tb.Fatal(err)
	}
	return dir
}

// PutData replaces the data of a stopped member with a copy, or with nothing if from is "".
func (c *Cluster) PutData(i int, from string) {
	c.tb.Helper()
	dir := c.configs[i].DataDir
	if err := os.RemoveAll(dir); err != nil {
		c.tb.Fatal(err)
	}
	if from == "" {
		return
	}
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		c.tb.Fatal(err)
	}
}

// Backup takes a backup through n, and returns its bytes and its index.
func Backup(tb testing.TB, n *cluster.Node) (file []byte, index uint64) {
	tb.Helper()
	b, err := n.OpenBackup(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	defer b.Close()
	var w bytes.Buffer
	if err := b.WriteTo(&w, nil); err != nil {
		tb.Fatal(err)
	}
	return w.Bytes(), b.Info().Index
}

// SameHashes waits until all members have applied the same entries, and fails the test if their
// stores differ. All members must be running.
func SameHashes(tb testing.TB, c *Cluster) {
	tb.Helper()
	Eventually(tb, "all replicas have applied the same", func() bool {
		first := digests(c.Nodes[0])
		for _, n := range c.Nodes[1:] {
			for group, d := range digests(n) {
				if want, ok := first[group]; !ok || d.raftIndex != want.raftIndex {
					return false
				}
				if d.hash != first[group].hash {
					tb.Fatalf("group %s at raft index %d: hash %x and %x", group, d.raftIndex, d.hash, first[group].hash)
				}
			}
		}
		return true
	})
}

type digest struct{ raftIndex, hash uint64 }

// digests returns the state of a member's stores, by the names of their groups.
func digests(n *cluster.Node) map[string]digest {
	s, all := n.Status(), map[string]digest{}
	for _, g := range s.Groups {
		all[fmt.Sprint(g.Group)] = digest{g.RaftIndex, g.Hash}
	}
	for _, g := range s.Added {
		all[g.Kind] = digest{g.RaftIndex, g.Hash}
	}
	return all
}

// ReadAll reads the rest of a listing into memory, and is meant for small trees. It returns the
// directory's children, with their descendants in Node.Nodes.
func ReadAll(t *store.Tree) ([]*store.Node, error) {
	var root store.Node
	dirs := []*store.Node{&root} // by level
	for {
		e, err := t.Next()
		if err != nil || e == nil {
			return root.Nodes, err
		}
		n := e.Node
		if e.Large > 0 {
			if n.Value, err = t.Value(); err != nil {
				return nil, err
			}
		}
		parent := dirs[e.Level-1]
		parent.Nodes = append(parent.Nodes, &n)
		dirs = append(dirs[:e.Level], &n)
	}
}
