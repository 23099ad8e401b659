package cluster_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestQuorumInLog checks the log of one member while the others stop and return.
func TestQuorumInLog(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: 4})
		log := nodetest.KeepLog(c, 0)
		c.Restart(0, 1, 2)
		awaitLine := func(parts ...string) {
			t.Helper()
			poll.Until(t, strings.Join(parts, " … "), func() bool { return len(log.With(parts...)) > 0 })
		}
		awaitLine(" leads now")
		starting := len(log.With("a member cannot be reached")) // a slow start may have logged some
		if _, err := c.Nodes[0].AddMember(t.Context(), []string{"http://127.0.0.1:1"}); err != nil {
			t.Fatal(err)
		}
		c.Stop(1)
		c.Stop(2)
		awaitLine(`"level":"warn"`, "the quorum is lost", `"m1=`, `"m2=`, "--force-new-cluster")
		if found := log.With("the quorum is lost", "127.0.0.1:1 ("); len(found) > 0 {
			t.Errorf("a member that has never been started counts for no quorum:\n%s", found)
		}
		awaitLine("a member cannot be reached", `"name":"m1"`)
		awaitLine("a member cannot be reached", `"name":"m2"`)
		c.Restart(1, 2)
		awaitLine("there is a quorum and a leader again")
		awaitLine("a member can be reached again", `"name":"m1"`)
		awaitLine("a member can be reached again", `"name":"m2"`)
		for once, most := range map[string]int{"the quorum is lost": 2, "there is a quorum and a leader again": 2, "a member cannot be reached": 3 + starting} {
			if found := log.With(once); len(found) > most {
				t.Errorf("%d lines, one for each change is enough:\n%s", len(found), strings.Join(found, ""))
			}
		}
	})
}

// TestMembersInLog checks that a member logs changes that were made through another member.
func TestMembersInLog(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 2})
		log := nodetest.KeepLog(c, 1)
		c.Restart(0, 1)
		m, err := c.Nodes[0].AddMember(t.Context(), []string{"http://127.0.0.1:1"})
		if err != nil {
			t.Fatal(err)
		}
		awaitLine := func(what string) {
			t.Helper()
			poll.Until(t, what, func() bool { return len(log.With(what, "127.0.0.1:1")) == 1 })
		}
		awaitLine("a member was added") // wait for it: a member that comes and goes quickly is not logged
		if err := c.Nodes[0].RemoveMember(t.Context(), m.ID); err != nil {
			t.Fatal(err)
		}
		awaitLine("a member was removed")
	})
}

// TestInitialMemberWithOtherSettings starts one of three initial members with a different member list or token.
// It reports the mismatch and exits; the others continue without it.
func TestInitialMemberWithOtherSettings(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]func(*cluster.Config){
		"token": func(c *cluster.Config) { c.Token = "another" },
		"list":  func(c *cluster.Config) { c.InitialCluster[0].URLs = []string{"http://127.0.0.1:1"} },
	} {
		for _, first := range []bool{true, false} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				simtest.Run(t, func(t *testing.T) {
					c := clustertest.Prepare(t, clustertest.Options{Members: 3})
					logs := []*simtest.Log{nodetest.KeepLog(c, 0), nodetest.KeepLog(c, 1)}
					wrong := *c.Config(2)
					wrong.InitialCluster = append([]cluster.Peer(nil), wrong.InitialCluster...)
					set(&wrong)
					ended := make(chan error, 1)
					start := func() {
						ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
						defer cancel()
						n, err := cluster.Open(ctx, wrong)
						if err == nil {
							_ = n.Close()
						}
						ended <- err
					}
					if first {
						waiting := make(chan struct{})
						wrong.Waiting = waitFor("catches up", waiting)
						go start()
						select {
						case <-waiting:
						case err := <-ended:
							t.Fatalf("it ends before there is anybody else: %v", err)
						}
					}
					c.Restart(0, 1)
					mustPut(t, c.Nodes[0], "/a", "b")
					if !first {
						go start()
					}
					if err := <-ended; err == nil || !strings.Contains(err.Error(), "must be the same on all members") {
						t.Errorf("the wrong one ends with: %v", err)
					}
					if first {
						poll.Until(t, "a right one tells of the wrong one", func() bool {
							return len(logs[0].With("is of another cluster", "here", "help"))+len(logs[1].With("is of another cluster", "here", "help")) > 0
						})
					}
				})
			})
		}
	}
}

// waitFor returns a Config.Waiting that closes done at the first text that contains what.
func waitFor(what string, done chan struct{}) func(string) {
	var once sync.Once
	return func(text string) {
		if strings.Contains(text, what) {
			once.Do(func() { close(done) })
		}
	}
}

// TestPeerUp checks the metric between followers too, which raft does not connect.
func TestPeerUp(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		time.Sleep(20 * time.Second)
		leader := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.Status().Meta.Leader == n.Status().ID })
		a, b := (leader+1)%3, (leader+2)%3
		expect := func(when string, ofLeader, ofFollower float64) {
			t.Helper()
			time.Sleep(10 * time.Second)
			for range 10 {
				time.Sleep(700 * time.Millisecond)
				if l, f := sumGauge(t, c.Nodes[leader], "witan_peer_up"), sumGauge(t, c.Nodes[a], "witan_peer_up"); l != ofLeader || f != ofFollower {
					t.Fatalf("%s: the leader has %v peers up, and a follower %v", when, l, f)
				}
			}
		}
		expect("healthy", 2, 2)
		simtest.Partition([]*simtest.Host{c.Host(a)}, []*simtest.Host{c.Host(b)})
		expect("the followers are apart", 2, 1)
		simtest.Of(t).Heal()
		expect("healed", 2, 2)
		c.Stop(b)
		expect("a follower has stopped", 1, 1)
	})
}
