package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

const outvoted = "differs from that of a majority"

func stopEvery(c *clustertest.Cluster) {
	time.Sleep(time.Second) // all learn what is committed
	for i := range c.Nodes {
		c.Stop(i)
	}
}

// setBackMajority returns a cluster in which m0 and m1 run from copies that were made before lost. m2 is stopped.
func setBackMajority(t *testing.T, lost func(*clustertest.Cluster)) *clustertest.Cluster {
	c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 2})
	stopEvery(c)
	copies := []string{c.CopyData(0), c.CopyData(1)}
	c.Restart(0, 1, 2)
	lost(c)
	stopEvery(c)
	for i, dir := range copies {
		c.PutData(i, dir)
	}
	c.Restart(0, 1)
	// The leader reaches m2 long before m2 has the second answer.
	poll.Until(t, "m0 leads", c.Nodes[0].LeadAll)
	c.Host(2).SetLink(c.Host(1), simtest.Link{Delay: 250 * time.Millisecond})
	return c
}

func differingPeers(t *testing.T, n *cluster.Node) float64 {
	return sumGauge(t, n, "witan_peer_data_differs")
}

func sumGauge(t *testing.T, n *cluster.Node, name string) (sum float64) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(n.Metrics())
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == name {
				sum += m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

func expectRejection(t *testing.T, cfg *cluster.Config, reason string) {
	t.Helper()
	if err := rejectedStart(t, cfg); !strings.Contains(err.Error(), reason) {
		t.Fatalf("%v, want %q", err, reason)
	}
}

func expectRunning(t *testing.T, nodes ...*cluster.Node) {
	t.Helper()
	time.Sleep(10 * time.Second)
	for _, n := range nodes {
		select {
		case err := <-n.Failed():
			t.Fatal(err)
		default:
			mustPut(t, n, "/goes", "on")
		}
	}
}

func TestReturningMemberKeepsWhatTheMajorityLost(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := setBackMajority(t, func(c *clustertest.Cluster) { mustPut(t, c.Nodes[0], "/k", "lost") })
		for range 10 {
			mustPut(t, c.Nodes[0], "/k", "new")
		}
		expectRejection(t, c.Config(2), outvoted+" (m0, m1)")
		if n := differingPeers(t, c.Nodes[0]); n != 1 {
			t.Errorf("m0 reports %v peers that differ", n)
		}
		expectRunning(t, c.Nodes[:2]...)
		c.Stop(0)
		c.Stop(1)
		expectRejection(t, c.Config(2), outvoted)
		if found, err := offline.Survey(t.Context(), offline.Config{}, []string{c.Config(2).DataDir}); err != nil || !strings.Contains(found[0].Rejected, outvoted) {
			t.Errorf("the dry run finds %+v, %v", found, err)
		}
		if _, err := offline.VerifyDir(c.Config(2).Offline()); err == nil || !strings.Contains(err.Error(), outvoted) {
			t.Errorf("verify: %v", err)
		}

		c.Config(2).ForceNewCluster = true
		c.Restart(2)
		if got := mustGet(t, c.Nodes[2], cluster.Read{Key: store.ParseKey("/k")}).Event.Node.Value; got != "lost" {
			t.Errorf("the recovered member has %q", got)
		}
	})
}

// The majority writes nothing, so it never gets to the position of the member.
func TestReturningMemberIsAheadOfTheMajority(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		group string
		lost  func(*testing.T, *clustertest.Cluster) error
	}{
		"a lease": {"flat", func(t *testing.T, c *clustertest.Cluster) error {
			_, err := nodetest.Space(t, c.Nodes[0]).LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: 600})
			return err
		}},
		"a role": {"meta", func(t *testing.T, c *clustertest.Cluster) error {
			_, _, err := c.Nodes[0].ChangeAuth(t.Context(), &v2auth.Command{Op: v2auth.OpCreateRole, Name: "r"})
			return err
		}},
		"a key and later starts": {"flat", func(t *testing.T, c *clustertest.Cluster) error {
			stopEvery(c)
			c.Restart(0, 1, 2)
			nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), "k", "v", 0)
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := setBackMajority(t, func(c *clustertest.Cluster) {
					if err := tc.lost(t, c); err != nil {
						t.Fatal(err)
					}
				})
				expectRejection(t, c.Config(2), "in group "+tc.group+", the data of this member "+outvoted)
				expectRunning(t, c.Nodes[:2]...)
			})
		})
	}
}

// misapply stops m1, with a store that has applied its last entry wrongly.
func misapply(t *testing.T, c *clustertest.Cluster) {
	c.Stop(1)
	before, dir := datadir.GroupDir(c.CopyData(1), 0), datadir.GroupDir(c.Config(1).DataDir, 0)
	c.Restart(1)
	mustPut(t, c.Nodes[1], "/k", "right")
	at := c.Nodes[1].Status().Groups[0].RaftIndex
	c.Stop(1)
	st, err := store.Open(store.Options{Dir: before, Groups: 1, MemoryBytes: 32 << 20})
	if err != nil {
		t.Fatal(err)
	}
	result := st.Apply(at, &store.Command{Op: store.OpSet, Key: store.ParseKey("/k"), Value: "wrong"})
	if err := errors.Join(result.Failure, st.Close(), os.RemoveAll(dir), os.Rename(before, dir)); err != nil {
		t.Fatal(err)
	}
}

func TestStoreThatDiffersGetsNoEntries(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		misapply(t, c)
		poll.Until(t, "m0 leads", c.Nodes[0].LeadAll)
		later := mustPut(t, c.Nodes[0], "/k", "later").Index
		c.Host(1).SetLink(c.Host(2), simtest.Link{Delay: 300 * time.Millisecond}) // the second answer is late
		var starting *cluster.Node
		c.Config(1).Opened = func(n *cluster.Node) { starting = n }
		expectRejection(t, c.Config(1), outvoted)
		if starting.Status().Groups[0].Index >= later {
			t.Error("the majority's write has reached it")
		}
	})
}

func TestLeaderThatDiffersStopsUnderWrites(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		for i := range 3 {
			c.Config(i).CorruptCheckInterval, c.Config(i).SkipInitialCorruptCheck = -1, true
		}
		c.Restart(0, 1, 2)
		misapply(t, c)
		c.Restart(1)
		expectRunning(t, c.Nodes...) // the checks are off
		c.Stop(1)

		c.Config(1).CorruptCheckInterval = 0
		c.Restart(1)
		c.Host(1).SetLink(c.Host(2), simtest.Link{Delay: 150 * time.Millisecond}) // entries overtake a question
		for end := time.Now().Add(70 * time.Second); len(c.Nodes[1].Failed()) == 0; time.Sleep(200 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatal("it goes on")
			}
			c.Nodes[1].LeadAll()
			mustPut(t, c.Nodes[0], "/steady", "v")
		}
		if err := <-c.Nodes[1].Failed(); !strings.Contains(err.Error(), outvoted) {
			t.Fatal(err)
		}
		expectRunning(t, c.Nodes[0], c.Nodes[2])
		if c.Nodes[1].Healthy(t.Context()) == nil {
			t.Error("it takes part until it is closed")
		}
	})
}

func TestTwoMembersThatDifferOnlyAlert(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		misapply(t, c)
		log := nodetest.KeepLog(c, 1)
		c.Restart(1)
		poll.Until(t, "both report it", func() bool { return differingPeers(t, c.Nodes[0])+differingPeers(t, c.Nodes[1]) == 2 })
		expectRunning(t, c.Nodes...)
		if lines := log.With("another member holds"); len(lines) != 1 {
			t.Errorf("log: %q", lines)
		}
	})
}

func TestOldDirectoryStaysRejected(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	// With one start since the copy, a leader misses entries, or else the table has that boot count. With
	// more, the handshake fails.
	for _, tc := range []struct {
		starts     int
		newLeaders bool
	}{{1, false}, {1, true}, {2, true}} {
		t.Run(fmt.Sprint(tc), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Members: 3})
				c.Stop(2)
				older := c.CopyData(2)
				for range tc.starts {
					c.Restart(2)
					mustPut(t, c.Nodes[2], "/k", "v")
					c.Stop(2)
				}
				newest := c.CopyData(2)
				c.PutData(2, older)
				for start := range 4 {
					if start == 1 || start == 0 && tc.newLeaders {
						c.Stop(0)
						c.Stop(1)
						c.Restart(0, 1)
					}
					expectRejection(t, c.Config(2), "member remove")
				}
				c.PutData(2, newest)
				c.Restart(2)
			})
		})
	}
}
