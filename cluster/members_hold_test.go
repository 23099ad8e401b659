package cluster_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// When the leaving member of two reports its own removal, the survivor is the only voter of every group.
func TestOwnRemovalHolds(t *testing.T) {
	t.Parallel()
	for _, groups := range []int{1, 4} {
		t.Run(fmt.Sprint("groups=", groups), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Members: 2, Groups: groups})
				survivor, leaving := c.Nodes[0], c.Nodes[1]
				nodetest.Space(t, survivor)
				id := leaving.Status().ID
				if err := leaving.RemoveMember(t.Context(), id); err != nil {
					t.Fatal(err)
				}
				if votes, all := votesIn(survivor, id); votes != 0 {
					t.Fatalf("the removed member still votes in %d of %d groups", votes, all)
				}
				c.Stop(1)
				c.Stop(0)
				c.Restart(0)
				mustPut(t, c.Nodes[0], "/alone", "v")
			})
		})
	}
}

// Two learners are added at once, and each starts with a list that lacks the other.
func TestLearnersAddedAtOnce(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		nodetest.Space(t, c.Nodes[0])
		var wg sync.WaitGroup
		var configs []cluster.Config
		for i := range 2 {
			cfg, urls := *c.Config(0), []string{"http://" + c.Host(0).FreeAddress()}
			cfg.Name, cfg.DataDir, cfg.Join = fmt.Sprint("learner", i), t.TempDir(), cluster.JoinExisting
			cfg.ListenPeerURLs, cfg.AdvertisePeerURLs = urls, urls
			cfg.InitialCluster = []cluster.Peer{cfg.InitialCluster[0], {Name: cfg.Name, URLs: urls}}
			configs = append(configs, cfg)
			wg.Go(func() {
				if _, err := c.Nodes[0].AddLearner(t.Context(), urls); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		for _, cfg := range configs {
			n, err := cluster.Open(withDeadline(t), cfg)
			if err != nil {
				t.Fatal(err)
			}
			c.Nodes = append(c.Nodes, n)
		}
	})
}

// A stale member that is forced to go on alone does not end the majority, not even across a restart.
func TestForcedMemberLeavesTheMajority(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		log := nodetest.KeepLog(c, 0)
		c.Config(1).Logger = c.Config(0).Logger
		c.Restart(0, 1, 2)
		c.Stop(2)
		c.Config(2).ForceNewCluster = true
		c.Restart(2)
		poll.Until(t, "the majority has met the forced member", func() bool {
			for _, n := range c.Nodes[:2] {
				select {
				case <-n.Removed():
					t.Fatal("a member of the majority takes itself for removed")
				default:
				}
			}
			return len(log.With(`"warn"`, "begun by a recovery", "data is intact")) > 0
		})
		c.Stop(1)
		c.Restart(1)
		mustPut(t, c.Nodes[1], "/k", "v")
	})
}

// Whoever sees that a member has left the list may turn it off.
func TestLeavingMemberIsListedWhileItVotes(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		survivor, leaving := c.Nodes[0], c.Nodes[1]
		id := leaving.Status().ID
		answer := make(chan error, 1)
		go func() { answer <- leaving.RemoveMember(t.Context(), id) }()
		poll.Until(t, "the survivor lists only itself", func() bool { return len(survivor.Members()) == 1 })
		if votes, all := votesIn(survivor, id); votes != 0 {
			t.Errorf("a member that is not listed votes in %d of %d groups", votes, all)
		}
		if err := <-answer; err != nil {
			t.Fatal(err)
		}
		if list := leaving.Members(); len(list) != 1 || list[0].ID == id {
			t.Errorf("after its removal the member lists %v", list)
		}
	})
}
