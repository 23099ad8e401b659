package cluster_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/leadrank"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// crashStall is a tenth of the election timeout, so only a nomination can meet it. A hop takes a millisecond.
const crashStall = 100 * time.Millisecond

var rejected = simtest.Link{Firewall: simtest.Reject}

// startLed starts a cluster in which m0 leads all groups.
func startLed(t *testing.T, o clustertest.Options) *clustertest.Cluster {
	t.Helper()
	c := clustertest.Start(t, o)
	leadEverything(t, c.Nodes[0])
	return c
}

// leadEverything returns when n leads all groups, and all members have had time to open their lanes.
func leadEverything(t *testing.T, n *cluster.Node) {
	t.Helper()
	nodetest.Space(t, n)
	letLeadAll(t, n)
	poll.Until(t, "the member leads the meta group", n.LeadMeta)
	time.Sleep(time.Second)
}

// running returns the members that run, apart from the given ones.
func running(c *clustertest.Cluster, except ...int) (nodes []*cluster.Node) {
	for i, n := range c.Nodes {
		if n != nil && !slices.Contains(except, i) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// leaderOf returns the number of the member that leads the v3 group.
func leaderOf(t *testing.T, c *clustertest.Cluster) (leader int) {
	t.Helper()
	poll.Until(t, "a member leads", func() bool {
		leader = slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n != nil && n.Status().Added[0].Leader == n.Status().ID })
		return leader >= 0
	})
	return leader
}

// expectTerms checks by how much f raises the terms of all groups together.
func expectTerms(t *testing.T, n *cluster.Node, want uint64, f func()) {
	t.Helper()
	_, before := leadersAndTerms(n)
	f()
	if _, after := leadersAndTerms(n); after-before != want {
		t.Errorf("the terms have risen by %d, want %d", after-before, want)
	}
}

func TestCrashedLeaderIsReplacedAtOnce(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		options clustertest.Options
		learner bool
		long    bool
	}{
		"three members": {options: clustertest.Options{Members: 3, Groups: 1}},
		"five members":  {options: clustertest.Options{Members: 5, Groups: 1}, long: true},
		"four groups":   {options: clustertest.Options{Members: 3, Groups: 4}, long: true},
		"a learner":     {options: clustertest.Options{Members: 3, Groups: 1}, learner: true, long: true},
	} {
		t.Run(name, func(t *testing.T) {
			if tt.long {
				simtest.Long(t)
			}
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, tt.options)
				if tt.learner {
					c.JoinLearner(0)
				}
				enableV3Auth(t, c.Nodes[0])
				leadEverything(t, c.Nodes[0])
				var reap func()
				expectTerms(t, c.Nodes[1], uint64(tt.options.Groups+2), func() {
					expectStalls(t, crashStall, running(c, 0), func() { reap = c.Crash(0) })
				})
				reap()
				c.Restart(0)
				clustertest.SameHashes(t, c)
			})
		})
	}
}

// lossyHost is the network of a member, which can lose the SYN of a new connection.
type lossyHost struct {
	*simtest.Host
	losesNext atomic.Bool
}

func (h *lossyHost) Dial(ctx context.Context, address string) (net.Conn, error) {
	if h.losesNext.Swap(false) && !ctxtime.Sleep(ctx, time.Second) {
		return nil, ctx.Err()
	}
	return h.Host.Dial(ctx, address)
}

// No request makes the followers dial, and the first dial of each meets the leader's listener as it closes.
func TestIdleClusterElectsAtOnce(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		var hosts []*lossyHost
		for i := range c.Nodes {
			hosts = append(hosts, &lossyHost{Host: c.Host(i)})
			c.Config(i).PeerNetwork = hosts[i]
		}
		c.Restart(0, 1, 2)
		leadEverything(t, c.Nodes[0])
		time.Sleep(50 * time.Millisecond) // between two heartbeats
		for _, follower := range hosts[1:] {
			follower.losesNext.Store(true)
			simtest.SetLinks([]*simtest.Host{hosts[0].Host}, []*simtest.Host{follower.Host}, rejected)
		}
		time.Sleep(crashStall)
		leaders, _ := leadersAndTerms(c.Nodes[1])
		if len(leaders) != 1 || leaders[0] == 0 || leaders[0] == c.Nodes[0].Status().ID {
			t.Errorf("the leaders are %x", leaders)
		}
	})
}

// The write is on its way to the leader when that crashes.
func TestChangeOfUsersSurvivesACrash(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLed(t, clustertest.Options{Members: 3})
		c.Host(1).SetLink(c.Host(0), simtest.Link{Delay: 20 * time.Millisecond})
		before, _ := c.Nodes[2].LocalFlatAuth()
		added := make(chan error, 1)
		go func() {
			_, err := c.Nodes[1].ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpAddUser, User: "ann"}, nil)
			added <- err
		}()
		time.Sleep(30 * time.Millisecond) // after its ReadIndex
		c.Crash(0)
		crashed := time.Now()
		poll.Until(t, "the user exists", func() bool {
			users, _ := c.Nodes[2].LocalFlatAuth()
			return users.Version > before.Version
		})
		if took := time.Since(crashed); took > crashStall {
			t.Errorf("the change took %v", took)
		}
		if err := <-added; err != nil {
			t.Error(err)
		}
	})
}

func TestLeadersCrashAgainAndAgain(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for _, members := range []int{3, 5} {
		t.Run(fmt.Sprint(members, " members"), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := startLed(t, clustertest.Options{Members: members})
				for range 6 {
					leader := leaderOf(t, c)
					var reap func()
					expectStalls(t, crashStall, running(c, leader)[:1], func() { reap = c.Crash(leader) })
					reap()
					c.Restart(leader)
				}
				clustertest.SameHashes(t, c)
			})
		})
	}
}

// The survivors would prefer m1, which crashes at each moment of its election in turn.
func TestNomineeCrashes(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 5})
		c.Config(1).LeaderPriority = 1
		c.Restart(0, 1, 2, 3, 4)
		for delay := time.Millisecond; delay < 12*time.Millisecond; delay += 2 * time.Millisecond {
			leadEverything(t, c.Nodes[0])
			reapLeader := c.Crash(0)
			time.Sleep(delay)
			reapNominee := c.Crash(1)
			crashed := time.Now()
			writeThrough(t, running(c)...)
			if took := time.Since(crashed); took > 2*crashStall {
				t.Errorf("with the second crash after %v, the writes took %v", delay, took)
			}
			reapLeader()
			reapNominee()
			c.Restart(0, 1)
			for i := 2; i < 5; i++ { // so that they forget the failures of m1
				c.Stop(i)
				c.Restart(i)
			}
		}
		clustertest.SameHashes(t, c)
	})
}

func TestNomineeHasTheHighestPriority(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for _, preferred := range []int{1, 2} { // one of them is also the member that decides
		t.Run(fmt.Sprint("m", preferred), func(t *testing.T) {
			priorities := [3]leadrank.Priority{2}
			priorities[preferred] = 1
			runRanked(t, 1, priorities, func(t *testing.T, c *rankedCluster) {
				c.awaitLeader(0)
				time.Sleep(time.Second)
				c.Crash(0)
				time.Sleep(crashStall)
				expectOnlyLeader(t, c.Nodes[preferred])
			})
		})
	}
}

// Both survivors have the whole log, but raft would not let the preferred one campaign.
func TestNomineeHasAppliedItsLog(t *testing.T) {
	runRanked(t, 1, [3]leadrank.Priority{2, 1, 0}, func(t *testing.T, c *rankedCluster) {
		c.awaitLeader(0)
		withStalledStore(t, c.Cluster, func() {
			mustPut(t, c.Nodes[0], "/behind", "")
			time.Sleep(time.Second)
			reap := c.Crash(0)
			time.Sleep(crashStall)
			if s := c.Nodes[2].Status(); s.Leader != s.ID {
				t.Errorf("%x leads", s.Leader)
			}
			reap()
			c.Restart(0)
		})
	})
}

// m2 is receiving a snapshot from the leader that crashes. The new leader needs it for a quorum.
func TestCrashDuringASnapshot(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLaggard(t, 1, false)
		c.SetLinks(2, rejected)
		time.Sleep(10 * time.Second)
		c.fill()
		time.Sleep(10 * time.Second)
		c.SetLinks(2, simtest.Link{})
		c.Host(1).SetLink(c.Host(2), simtest.Link{BytesPerSecond: 64 << 10})
		poll.Until(t, "the transfer has begun", func() bool { return len(c.log.With("a snapshot transfer begins", `"send"`)) > 0 })
		time.Sleep(time.Second)
		reap := c.Crash(1)
		time.Sleep(crashStall)
		expectOnlyLeader(t, c.Nodes[0])
		writeThrough(t, running(c.Cluster)...)
		reap()
		c.Restart(1)
		clustertest.SameHashes(t, c.Cluster)
	})
}

// The logs are equal and m2 has the higher id, but raft would not let it campaign before its store has the snapshot.
func TestNomineeInstallsNoSnapshot(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLaggard(t, 1, false)
		if c.Nodes[2].Status().ID < c.Nodes[0].Status().ID {
			t.Fatal("m2 would not be preferred")
		}
		w, _, err := c.Nodes[2].Watch(t.Context(), watch.Request{Key: store.ParseKey("/d/0")})
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		stall := make(blockingWaker)
		defer close(stall)
		if _, err := w.Poll(stall); err != nil {
			t.Fatal(err)
		}
		c.SetLinks(2, rejected)
		time.Sleep(10 * time.Second)
		c.fill()
		time.Sleep(10 * time.Second)
		c.SetLinks(2, simtest.Link{})
		time.Sleep(5 * time.Second)
		c.Crash(1)
		time.Sleep(crashStall)
		if s := c.Nodes[0].Status(); s.Leader != s.ID {
			t.Errorf("%x sees the leader %x", s.ID, s.Leader)
		}
	})
}

// The leader crashes at each moment of the removal of m4 in turn, so the survivors disagree about the voters.
// They would prefer m4 if it stayed.
func TestCrashDuringAChangeOfMembers(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for delay := 6 * time.Millisecond; delay < 30*time.Millisecond; delay += 5 * time.Millisecond {
		t.Run(delay.String(), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{Members: 5})
				c.Config(4).LeaderPriority = 1
				c.Restart(0, 1, 2, 3, 4)
				leadEverything(t, c.Nodes[0])
				removed := make(chan error, 1)
				expectStalls(t, crashStall, c.Nodes[2:3], func() {
					go func() { removed <- c.Nodes[1].RemoveMember(t.Context(), c.Nodes[4].Status().ID) }()
					time.Sleep(delay)
					c.Crash(0)
				})
				if err := <-removed; err != nil {
					t.Fatal(err)
				}
				if got := len(c.Nodes[1].Members()); got != 4 {
					t.Errorf("there are %d members", got)
				}
			})
		})
	}
}

func TestTTLOutlastsACrash(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLed(t, clustertest.Options{Members: 3})
		mustDo(t, c.Nodes[1], withTTL("/other", 600, false))
		time.Sleep(900 * time.Millisecond) // the group clock rests
		set := time.Now()
		mustDo(t, c.Nodes[1], withTTL("/lock", 2, false))
		c.Crash(0)
		poll.Until(t, "the key has expired", func() bool { return !exists(t, c.Nodes[1], "/lock") })
		if took := time.Since(set); took < 2*time.Second || took > 3*time.Second {
			t.Errorf("a TTL of 2 s has lasted %v", took)
		}
	})
}

func TestLivingLeaderIsNotDeposed(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	between := func(c *clustertest.Cluster, a, b int, l simtest.Link) {
		simtest.SetLinks([]*simtest.Host{c.Host(a)}, []*simtest.Host{c.Host(b)}, l)
	}
	for name, tt := range map[string]struct {
		begin func(*clustertest.Cluster)
		lasts time.Duration
	}{
		"m1's link is rejected": {func(c *clustertest.Cluster) { between(c, 0, 1, rejected) }, 3 * time.Second},
		"m2's link is rejected": {func(c *clustertest.Cluster) { between(c, 0, 2, rejected) }, 3 * time.Second},
		"a follower is cut off": {func(c *clustertest.Cluster) { c.SetLinks(1, rejected) }, 3 * time.Second},
		"all connections are reset": {func(c *clustertest.Cluster) {
			c.SetLinks(0, rejected)
			c.SetLinks(1, rejected)
		}, 0},
		"the leader's connections are reset, and it is far away": {func(c *clustertest.Cluster) {
			c.SetLinks(0, rejected)
			c.SetLinks(0, simtest.Link{Delay: 60 * time.Millisecond}) // a poll of the leader takes too long to be a veto
		}, time.Second},
		"m1's link is rejected while the leader's proxy restarts": {func(c *clustertest.Cluster) {
			between(c, 0, 1, rejected)
			c.Host(2).SetLink(c.Host(0), rejected)
		}, 500 * time.Millisecond},
		"m2's link is rejected while the leader's proxy restarts": {func(c *clustertest.Cluster) {
			between(c, 0, 2, rejected)
			c.Host(1).SetLink(c.Host(0), rejected)
		}, 500 * time.Millisecond},
		"the leader's proxy restarts": {func(c *clustertest.Cluster) {
			c.Host(1).SetLink(c.Host(0), rejected)
			c.Host(2).SetLink(c.Host(0), rejected)
		}, 500 * time.Millisecond},
		"the leader pauses": {func(c *clustertest.Cluster) { c.SetLinks(0, simtest.Link{Cut: true}) }, 500 * time.Millisecond},
		"a follower restarts": {func(c *clustertest.Cluster) {
			c.Crash(1)()
			c.Restart(1)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := startLed(t, clustertest.Options{Members: 3})
				expectTerms(t, c.Nodes[0], 0, func() {
					tt.begin(c)
					time.Sleep(tt.lasts)
					simtest.Of(t).Heal()
					time.Sleep(3 * time.Second)
					writeThrough(t, c.Nodes...)
				})
			})
		})
	}
}

// The followers cannot tell this from a crash. It costs one election, and the former leader's clients lose nothing.
func TestLeadersSidecarRestarts(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLed(t, clustertest.Options{Members: 3})
		expectTerms(t, c.Nodes[1], 3, func() {
			expectStalls(t, shortBreak+breakSlack, c.Nodes, func() {
				c.SetLinks(0, rejected)
				time.Sleep(shortBreak)
				simtest.Of(t).Heal()
			})
		})
		clustertest.SameHashes(t, c)
	})
}

// The members stop in turn, so their terms and logs differ.
func TestMembersThatStartTogetherElectAtOnce(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLed(t, clustertest.Options{Members: 3})
		for range c.Nodes {
			c.Stop(slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n != nil }))
		}
		began := time.Now()
		c.Restart(0, 1, 2)
		if took := time.Since(began); took > c.Config(0).ElectionTimeout/2 {
			t.Errorf("the start took %v", took)
		}
	})
}

// The two might be old copies, to which only the third member can object.
func TestStartWithoutAVoterWaitsForTheTimeout(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLed(t, clustertest.Options{Members: 3})
		for _, i := range []int{2, 1, 0} {
			c.Stop(i)
		}
		began := time.Now()
		c.Restart(0, 1)
		if took := time.Since(began); took < c.Config(0).ElectionTimeout {
			t.Errorf("the start took only %v", took)
		}
	})
}
