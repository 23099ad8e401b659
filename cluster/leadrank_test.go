package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/leadrank"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const slowSync = 200 * time.Millisecond

// rankedCluster is a cluster whose members have priorities.
type rankedCluster struct {
	*clustertest.Cluster
	t    *testing.T
	logs []*simtest.Log
	slow [3]bool
}

func runRanked(t *testing.T, groups int, priorities [3]leadrank.Priority, test func(*testing.T, *rankedCluster)) {
	t.Helper()
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := &rankedCluster{Cluster: clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: groups}), t: t}
		for i, p := range priorities {
			c.Config(i).LeaderPriority = p
			c.logs = append(c.logs, nodetest.KeepLog(c.Cluster, i))
		}
		c.Restart(0, 1, 2)
		poll.Until(t, "the v3 group runs", func() bool { return len(c.Nodes[0].Status().Added) > 0 })
		test(t, c)
	})
}

// leads reports for each group whether member i leads it.
func (c *rankedCluster) leads(i int) []bool {
	s := c.Nodes[i].Status()
	all := []bool{s.Meta.Leader == s.ID}
	for _, g := range s.Groups {
		all = append(all, g.Leader == s.ID)
	}
	for _, g := range s.Added {
		all = append(all, g.Leader == s.ID)
	}
	return all
}

func (c *rankedCluster) awaitLeader(i int) {
	c.t.Helper()
	poll.Until(c.t, c.Config(i).Name+" leads all groups", func() bool { return !slices.Contains(c.leads(i), false) })
}

// write makes about two writes a second, while the disks for which slow holds are slow.
func (c *rankedCluster) write(d time.Duration, slow func(i int) bool) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(400 * time.Millisecond) {
		for i := range c.Nodes {
			if slow(i) != c.slow[i] { // SlowDisk cuts a running sync short
				c.slow[i] = !c.slow[i]
				c.Host(i).SlowDisk(map[bool]time.Duration{true: slowSync}[c.slow[i]])
			}
		}
		mustPut(c.t, c.Nodes[1], "/k", "v")
	}
}

func (c *rankedCluster) expectMoves(reason string, want int) {
	c.t.Helper()
	var lines []string
	for _, log := range c.logs {
		lines = append(lines, log.With("leadership given away", reason)...)
	}
	if len(lines) != want {
		c.t.Errorf("want %d moves, got %v", want, lines)
	}
}

// expectAside checks that member i leads nothing.
func (c *rankedCluster) expectAside(i int) {
	c.t.Helper()
	if slices.Contains(c.leads(i), true) {
		c.t.Errorf("m%d leads %v", i, c.leads(i))
	}
}

// Neither its priority nor the spreading brings a group back, even when it has no recent syncs.
func TestSlowLeaderStepsAside(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 3, [3]leadrank.Priority{1, 0, 0}, func(_ *testing.T, c *rankedCluster) {
		c.awaitLeader(0)
		c.write(25*time.Second, func(i int) bool { return i == 0 })
		c.expectAside(0)
		time.Sleep(30 * time.Second)
		c.expectAside(0)
		c.expectMoves(`"sync":"200ms"`, 1)
	})
}

func TestSlowMembersKeepTheLead(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 1, [3]leadrank.Priority{}, func(_ *testing.T, c *rankedCluster) {
		c.write(30*time.Second, func(int) bool { return true })
		c.expectMoves("", 0)
		// If every disk is slow only while its member leads, each member is tried once.
		c.write(90*time.Second, func(i int) bool { return c.leads(i)[1] })
		c.expectMoves("", 2)
	})
}

func TestLeaderPriority(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 2, [3]leadrank.Priority{1, 0, -1}, func(t *testing.T, c *rankedCluster) {
		c.awaitLeader(0)
		time.Sleep(5 * time.Second)
		c.expectAside(1)
		c.expectMoves("spread", 0)

		c.Stop(0)
		if slices.Contains(c.leads(2), true) {
			t.Error("a stop has handed over to the lowest priority")
		}
		c.Restart(0)
		c.awaitLeader(0)
	})
}

// A supervisor restarts a member before its peers count it as silent.
func TestRestartingMemberGetsNoLead(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 1, [3]leadrank.Priority{1, 0, 0}, func(t *testing.T, c *rankedCluster) {
		c.awaitLeader(0)
		time.Sleep(12 * time.Second)
		for restart := range 3 {
			c.Stop(0)
			c.Restart(0)
			if time.Sleep(6 * time.Second); slices.Contains(c.leads(0), true) {
				t.Fatalf("after restart %d, m0 leads %v", restart, c.leads(0))
			}
		}
		c.awaitLeader(0)
	})
}

func TestLaggingMemberGetsNoLead(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 1, [3]leadrank.Priority{0, 0, 1}, func(t *testing.T, c *rankedCluster) {
		letLeadAll(t, c.Nodes[0])
		poll.Until(t, "m0 leads the meta group", c.Nodes[0].LeadMeta)
		resume := c.Host(2).StallDisk()
		defer resume()
		mustPut(t, c.Nodes[0], "/k", "v")
		if err := c.Nodes[0].MoveLeader(t.Context(), c.Nodes[2].Status().ID); !errors.Is(err, cluster.ErrBadTransferee) {
			t.Errorf("moving by hand: %v", err)
		}
		time.Sleep(12 * time.Second)
		c.expectMoves("", 0)
		resume()
		c.awaitLeader(2)
	})
}

// cutOff takes member 0 from the others for long enough to cost it the lead, but not to count as silent.
func (c *rankedCluster) cutOff() {
	simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
	time.Sleep(4 * time.Second)
}

func TestFailingMemberGetsTheLeadBackOnce(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	flap := func(c *rankedCluster) { c.cutOff(); simtest.Of(c.t).Heal() }
	for name, tt := range map[string]struct {
		groups   int
		priority leadrank.Priority
		fail     func(*rankedCluster)
	}{
		"link":      {1, 1, flap},
		"spreading": {3, 0, flap},
		"power cut": {1, 1, func(c *rankedCluster) { c.cutOff(); c.Stop(0); simtest.Of(c.t).Heal(); c.Restart(0) }},
		"crash":     {1, 1, func(c *rankedCluster) { c.Crash(0)(); c.Restart(0) }},
	} {
		t.Run(name, func(t *testing.T) {
			runRanked(t, tt.groups, [3]leadrank.Priority{tt.priority}, func(t *testing.T, c *rankedCluster) {
				for range 2 {
					poll.Until(t, "m0 leads a key group", func() bool { return slices.Contains(c.leads(0)[1:1+tt.groups], true) })
					time.Sleep(3 * time.Second)
					tt.fail(c)
				}
				if time.Sleep(20 * time.Second); slices.Contains(c.leads(0), true) {
					t.Fatalf("after two failures, m0 leads %v", c.leads(0))
				}
				for _, log := range c.logs[1:] {
					if lines := log.With("keeps failing as leader", `"name":"m0"`, `"for":"10m0s"`); len(lines) != 1 {
						t.Errorf("warnings: %v", lines)
					}
				}
				if c.Stop(1); slices.Contains(c.leads(0), true) {
					t.Error("a stop has handed over to m0")
				}
			})
		})
	}
}

func TestCleanRestartIsNoFailure(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 1, [3]leadrank.Priority{1, 0, 0}, func(_ *testing.T, c *rankedCluster) {
		for range 3 {
			c.awaitLeader(0)
			time.Sleep(time.Second)
			c.Stop(0)
			c.Restart(0)
		}
		c.awaitLeader(0)
	})
}

// An idle member with a very slow disk has all entries, but its campaign comes too late.
func TestFailedTransfersEnd(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 1, [3]leadrank.Priority{0, 0, 1}, func(t *testing.T, c *rankedCluster) {
		letLeadAll(t, c.Nodes[0])
		poll.Until(t, "m0 leads the meta group", c.Nodes[0].LeadMeta)
		time.Sleep(2 * time.Second)
		c.Host(2).SlowDisk(3 * time.Second)
		time.Sleep(90 * time.Second)
		c.Host(2).SlowDisk(0)
		for _, log := range c.logs {
			if moves := log.With("leadership given away"); len(moves) > 2 {
				t.Error(moves)
			}
		}
	})
}

// The target has the lowest priority and a slow disk.
func TestMoveHolds(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 2, [3]leadrank.Priority{1, 0, -1}, func(t *testing.T, c *rankedCluster) {
		c.awaitLeader(0)
		if err := c.Nodes[0].MoveLeader(t.Context(), c.Nodes[2].Status().ID); err != nil {
			t.Fatal(err)
		}
		c.write(25*time.Second, func(i int) bool { return i == 2 })
		c.Stop(0)
		if time.Sleep(10 * time.Second); slices.Contains(c.leads(2), false) {
			t.Fatalf("m2 leads %v", c.leads(2))
		}
		c.Restart(0)
		c.awaitLeader(0)
	})
}

// m0 leads only the meta group, in which m2 is up to date. m1 leads the others, and has a slow link to m2.
func TestMemberThatLagsElsewhereGetsNoLead(t *testing.T) {
	simtest.Long(t)
	runRanked(t, 1, [3]leadrank.Priority{0, 0, 1}, func(t *testing.T, c *rankedCluster) {
		letLeadAll(t, c.Nodes[1])
		poll.Until(t, "m0 leads the meta group", c.Nodes[0].LeadMeta)
		c.Host(1).SetLink(c.Host(2), simtest.Link{BytesPerSecond: 256 << 10})
		for range 200 {
			mustPut(t, c.Nodes[1], "/k", strings.Repeat("x", 50<<10))
			time.Sleep(100 * time.Millisecond)
		}
		if slices.Contains(c.leads(2), true) {
			t.Errorf("m2 leads %v", c.leads(2))
		}
	})
}

// Its heartbeats prevent an election, while clients of all members time out.
func TestVerySlowLeaderStepsAsideSoon(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for _, sync := range []time.Duration{400 * time.Millisecond, 669 * time.Millisecond, 950 * time.Millisecond} {
		t.Run(sync.String(), func(t *testing.T) {
			runRanked(t, 2, [3]leadrank.Priority{1, 0, 0}, func(t *testing.T, c *rankedCluster) {
				never := func(int) bool { return false }
				c.awaitLeader(0)
				c.write(20*time.Second, never)
				defer simtest.Of(t).Heal()
				c.Host(0).SlowDisk(sync)
				mustDo(t, c.Nodes[1], withTTL("/keeps-the-disk-busy", 600, false))
				c.write(8*time.Second, never)
				c.expectAside(0)
				c.expectMoves(`"moved":false`, 0)
			})
		})
	}
}
