package cluster_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/added"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/raftgroup/counter"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/poll"
	"github.com/witan-kv/witan/internal/simtest"
	"github.com/witan-kv/witan/store"
)

// counterMachine is a counter as the machine of an added group.
type counterMachine struct {
	*counter.Store
	dir      string
	proposer *proposal.Proposer[counter.Command, int64]
}

// counters has the latest machine with a replica, by data directory.
var counters sync.Map

func (m *counterMachine) NewGroup(c raftgroup.Config) (g *raftgroup.Group) {
	g, m.proposer = raftgroup.New(c, counter.Machine(m.Store))
	counters.Store(filepath.Dir(m.dir), m)
	return g
}

func (m *counterMachine) CheckEntry(entry []byte, member, bootCount uint64) error {
	return proposal.CheckEntry(counter.Codec{}, entry, member, bootCount, 0)
}

func (m *counterMachine) Replay(raftIndex uint64, entry []byte) error {
	commands, err := proposal.DecodeEntry(counter.Codec{}, entry, nil)
	if err == nil {
		_, err = m.ApplyEntry(raftIndex, commands, nil)
	}
	return err
}

func (m *counterMachine) Digest() (raftIndex, index, hash uint64) {
	index, raftIndex = m.Position()
	return raftIndex, index, uint64(m.Sum())
}

func (m *counterMachine) Empty() bool { return m.Sum() == 0 }

// withCounterKind makes this build one whose clusters gain a counter when their version rises.
func withCounterKind(t *testing.T) {
	before := added.Kinds
	t.Cleanup(func() { added.Kinds = before })
	added.Kinds = []added.Kind{{
		Name: "counter", Since: formats.Cluster,
		Open: func(o store.Options) (added.Machine, error) {
			st, err := counter.Open(o)
			return &counterMachine{Store: st, dir: o.Dir}, err
		},
		Verify: func(o store.Options) (store.Report, error) {
			o.MustExist = true
			st, err := counter.Open(o)
			if err != nil {
				return store.Report{}, err
			}
			return store.Report{RaftIndex: st.Applied(), Hash: uint64(st.Sum()), Lineage: st.Lineage()}, nil
		},
	}}
}

// count adds n to the counter through a member.
func count(t *testing.T, c *clustertest.Cluster, member int, n int64) {
	t.Helper()
	m, _ := counters.Load(c.Config(member).DataDir)
	if _, err := m.(*counterMachine).proposer.Do(t.Context(), &counter.Command{Add: n}); err != nil {
		t.Fatal(err)
	}
}

// awaitCounter waits until all running members have the counter at sum, with so many voters and a leader.
func awaitCounter(t *testing.T, c *clustertest.Cluster, sum uint64, voters int) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("the counter is %d, with %d voters", sum, voters), func() bool {
		return !slices.ContainsFunc(c.Nodes, func(n *cluster.Node) bool {
			if n == nil {
				return false
			}
			a := n.Status().Added
			return len(a) != 1 || a[0].Kind != "counter" || a[0].Hash != sum || len(a[0].Voters) != voters || a[0].Leader == 0
		})
	})
}

func TestClusterGainsAGroupWhenItsVersionRises(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		withCounterKind(t)
		c := clustertest.Prepare(t, clustertest.Options{Members: 3, SnapshotCount: 5})
		c.Config(2).MaxClusterVersion = 1
		c.Restart(0, 1, 2)
		awaitWaits(t, c.Nodes[0], "m2 held")
		if gained := c.Nodes[0].Status().Added; len(gained) > 0 {
			t.Fatalf("at version 1 it has %+v", gained)
		}
		c.Stop(2)
		c.Config(2).MaxClusterVersion = 0
		c.Restart(2)
		awaitCounter(t, c, 0, 3)
		for i := range 12 { // through leader and followers, and enough to cut the log
			count(t, c, i%3, 1)
		}

		joined := c.Join(0)
		if a := c.Nodes[joined].Status().Added; len(a) != 1 || a[0].Hash != 12 {
			t.Errorf("the new member serves before it has caught up: %+v", a)
		}
		awaitCounter(t, c, 12, 4)
		if err := c.Nodes[1].RemoveMember(t.Context(), c.Nodes[0].Status().ID); err != nil {
			t.Fatal(err)
		}
		c.Stop(0)
		count(t, c, joined, 1)
		awaitCounter(t, c, 13, 3)
	})
}

func TestMemberThatWasDownGainsTheGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		withCounterKind(t)
		kinds := added.Kinds
		added.Kinds = nil
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		nodetest.AwaitVersion(t, c, formats.Cluster)
		for i := range c.Nodes {
			c.Stop(i)
		}
		added.Kinds = kinds
		c.Restart(0, 1)
		awaitCounter(t, c, 0, 3)
		count(t, c, 0, 7)
		c.Restart(2)
		awaitCounter(t, c, 7, 3)

		// A store that is lost comes from another member.
		c.Stop(1)
		if err := os.RemoveAll(filepath.Join(c.Config(1).DataDir, "group-counter")); err != nil {
			t.Fatal(err)
		}
		c.Restart(1)
		awaitCounter(t, c, 7, 3)
		if rebuilt := identity(t, c, 1).Rebuilt; len(rebuilt) != 1 {
			t.Errorf("rebuilt from another member: %v", rebuilt)
		}

		// A recovery says which directory is behind.
		c.Stop(2)
		count(t, c, 0, 1)
		awaitCounter(t, c, 8, 3)
		c.Stop(1)
		c.Stop(0) // before the kind is gone
		found, err := offline.Survey(t.Context(), offline.Config{}, []string{c.Config(1).DataDir, c.Config(2).DataDir})
		if err != nil || found[0].Err != nil || len(found[0].AddedBehind) > 0 || !slices.Equal(found[1].AddedBehind, []string{"counter"}) {
			t.Errorf("%+v, %v", found, err)
		}
	})
}

func TestAddedGroupIsBalancedAndWatched(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		withCounterKind(t)
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		awaitCounter(t, c, 0, 2)
		poll.Until(t, "one member leads both groups", c.Nodes[0].LeadAll)
		poll.Until(t, "each member leads one group", func() bool {
			s := c.Nodes[0].Status()
			return s.Added[0].Leader != 0 && s.Leader != 0 && s.Added[0].Leader != s.Leader
		})
		if err := c.Nodes[0].Healthy(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := c.Nodes[0].StopLastGroup(); err != nil {
			t.Fatal(err)
		}
		if c.Nodes[0].Healthy(t.Context()) == nil {
			t.Error("the member is healthy without its replica of the counter")
		}
	})
}

func TestAddedGroupIsVerifiedAndRecovered(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		withCounterKind(t)
		c := clustertest.Start(t, clustertest.Options{})
		awaitCounter(t, c, 0, 1)
		count(t, c, 0, 5)
		c.Stop(0)
		cfg := c.Config(0).Offline()
		if r, err := offline.VerifyDir(cfg); err != nil || len(r.Added) != 1 || r.Added[0].Hash != 5 || r.Added[0].LogLast == 0 {
			t.Fatalf("%+v, %v", r, err)
		}

		// After a crash, only the log has the last changes.
		file := filepath.Join(cfg.DataDir, "group-counter", "counter.json")
		mustWrite(t, file, "garbage")
		if _, err := offline.VerifyDir(cfg); err == nil {
			t.Error("a damaged counter passes")
		}
		mustWrite(t, file, "{}")
		if _, err := offline.Recover(t.Context(), cfg, false); err != nil {
			t.Fatal(err)
		}
		c.Restart(0)
		awaitCounter(t, c, 5, 1)
		c.Join(0) // it needs a snapshot, because the new log lacks the 5
		awaitCounter(t, c, 5, 2)

		c.Stop(1)
		c.Stop(0)
		added.Kinds = nil
		if _, err := cluster.Open(t.Context(), *c.Config(1)); err == nil || !strings.Contains(err.Error(), `the kind of group "counter" is unknown`) {
			t.Errorf("a build without the kind: %v", err)
		}
	})
}

func TestBackupOmitsNoGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		withCounterKind(t)
		c := clustertest.Start(t, clustertest.Options{})
		awaitCounter(t, c, 0, 1)
		file, _ := clustertest.Backup(t, c.Nodes[0])
		count(t, c, 0, 1)
		if _, err := c.Nodes[0].OpenBackup(t.Context()); err == nil || !strings.Contains(err.Error(), "group counter holds data") {
			t.Errorf("a backup without the counter: %v", err)
		}

		// A cluster that is restored at version 1 gains an empty group, whose log does not continue the backup.
		restored := clustertest.Prepare(t, clustertest.Options{})
		held := restored.Config(0).Offline()
		held.MaxClusterVersion = 1
		if _, err := offline.Restore(t.Context(), held, bytes.NewReader(file), 0); err != nil {
			t.Fatal(err)
		}
		restored.Restart(0)
		awaitCounter(t, restored, 0, 1)
		count(t, restored, 0, 2)
		restored.Join(0)
		awaitCounter(t, restored, 2, 2)
	})
}
