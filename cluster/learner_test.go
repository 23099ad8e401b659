package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// votesIn returns in how many groups a member votes, as n sees it, and how many groups there are.
func votesIn(n *cluster.Node, id uint64) (votes, groups int) {
	s := n.Status()
	all := [][]uint64{s.Meta.Voters}
	for _, g := range s.Groups {
		all = append(all, g.Voters)
	}
	for _, g := range s.Added {
		all = append(all, g.Voters)
	}
	for _, voters := range all {
		if slices.Contains(voters, id) {
			votes++
		}
	}
	return votes, len(all)
}

func isLearner(n *cluster.Node, id uint64) bool {
	return slices.ContainsFunc(n.Members(), func(m cluster.Member) bool { return m.ID == id && m.IsLearner })
}

func TestLearnerIsAReadReplicaUntilPromoted(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Groups: 2, SnapshotCount: 5})
		learner := c.JoinLearner(0)
		id := c.Nodes[learner].Status().ID

		// The only voter goes on without it, and it returns by way of snapshots.
		c.Stop(learner)
		for i := range 30 {
			mustPut(t, c.Nodes[0], fmt.Sprint("/k", i), "v")
			if err := c.Nodes[0].UpdateMember(t.Context(), id, c.Config(learner).AdvertisePeerURLs); err != nil {
				t.Fatal(err)
			}
		}
		if err := c.Nodes[0].PromoteMember(t.Context(), id); !errors.Is(err, cluster.ErrLearnerNotReady) {
			t.Fatalf("promoting a stopped learner: %v", err)
		}
		c.Restart(learner)
		n := c.Nodes[learner]
		mustPut(t, n, "/forwarded", "v")
		mustGet(t, n, cluster.Read{Key: store.ParseKey("/k29"), Quorum: true})

		// It notices that the voter is gone, though it never stands for election.
		c.Stop(0)
		poll.Until(t, "the learner knows no leader", func() bool { return n.Status().Leader == 0 })
		mustGet(t, n, cluster.Read{Key: store.ParseKey("/forwarded")})
		c.Restart(0)
		poll.Until(t, "the learner is healthy", func() bool { return n.Status().Leader != 0 && n.Healthy(t.Context()) == nil })
		if votes, _ := votesIn(c.Nodes[0], id); votes != 0 || !isLearner(n, id) {
			t.Fatalf("it votes in %d groups; the members are %v", votes, n.Members())
		}
		if err := n.RemoveMember(t.Context(), c.Nodes[0].Status().ID); !errors.As(err, new(*cluster.UnsafeChangeError)) {
			t.Fatalf("removing the only voter: %v", err)
		}

		poll.Until(t, "it is promoted", func() bool { return !errors.Is(n.PromoteMember(t.Context(), id), cluster.ErrLearnerNotReady) })
		if votes, groups := votesIn(n, id); votes != groups || isLearner(n, id) {
			t.Fatalf("after the promotion it votes in %d of %d groups; the members are %v", votes, groups, n.Members())
		}
		c.Stop(learner)
		c.Restart(learner)
		clustertest.SameHashes(t, c)
	})
}

func TestLostLearnerIsReplacedByALearner(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		learner := c.JoinLearner(0)
		lost := c.Nodes[learner].Status().ID
		c.Stop(learner)
		c.PutData(learner, "")
		c.Config(learner).Join, c.Config(learner).ReplaceLostSelf = cluster.JoinAuto, true
		c.Restart(learner)
		id := c.Nodes[learner].Status().ID
		if id == lost || !isLearner(c.Nodes[learner], id) {
			t.Fatalf("the members are %v", c.Nodes[learner].Members())
		}

		// When it is the last survivor, a recovery makes it the voter.
		mustPut(t, c.Nodes[learner], "/k", "v")
		c.Stop(learner)
		c.Stop(0)
		c.Config(learner).ForceNewCluster = true
		c.Restart(learner)
		mustGet(t, c.Nodes[learner], cluster.Read{Key: store.ParseKey("/k"), Quorum: true})
		if votes, groups := votesIn(c.Nodes[learner], id); votes != groups || isLearner(c.Nodes[learner], id) {
			t.Errorf("after a recovery it votes in %d of %d groups", votes, groups)
		}
	})
}
