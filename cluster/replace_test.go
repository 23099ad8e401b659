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
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// wipe stops a member, and prepares it to replace itself.
func wipe(c *clustertest.Cluster, i int) {
	c.Stop(i)
	c.PutData(i, "")
	c.Config(i).Join, c.Config(i).ReplaceLostSelf = cluster.JoinAuto, true
}

func TestReplacedMemberVotesWhenItIsReady(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
		wipe(c, 2)
		c.Host(0).SlowDisk(200 * time.Millisecond)
		c.Host(1).SlowDisk(200 * time.Millisecond)
		c.Restart(2)
		simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
		if votes, all := votesIn(c.Nodes[2], c.Nodes[2].Status().ID); votes != all {
			t.Fatalf("it votes in %d of %d groups", votes, all)
		}
		poll.Until(t, "two of three serve", func() bool { return c.Nodes[1].Healthy(t.Context()) == nil })
	})
}

// Neither process survives the removal, and the learner loses its directory again.
func TestInterruptedReplacementKeepsALearner(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		log := nodetest.KeepLog(c, 0)
		c.Restart(0)
		wipe(c, c.JoinLearner(0))
		c.Host(0).SlowDisk(300 * time.Millisecond)
		first := begin(t, c, 1)
		first.waits(log, "being removed")
		first.stop()
		c.Stop(0)
		c.Host(0).SlowDisk(0)
		c.PutData(1, "")
		c.Config(0).Join = cluster.JoinAuto // lets the removed member add itself below
		c.Restart(0, 1)
		isLearner := func(m cluster.Member) bool { return m.IsLearner }
		if !slices.ContainsFunc(c.Nodes[0].Members(), isLearner) {
			t.Fatal("it has become a voter")
		}

		id := c.Nodes[1].Status().ID
		wipe(c, 1)
		if err := c.Nodes[0].RemoveMember(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		if c.Restart(1); slices.ContainsFunc(c.Nodes[0].Members(), isLearner) {
			t.Error("a new member has the role of one that an operator has removed")
		}
	})
}

func TestFormerMemberLearnsWhetherItWasReplaced(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := prepareAuto(t, 1)
		c.Restart(0, 1, 2)
		former := map[bool]string{}
		for _, replaced := range []bool{true, false} {
			c.Stop(2)
			former[replaced] = c.CopyData(2)
			if !replaced {
				if err := c.Nodes[0].RemoveMember(t.Context(), identityOf(t, c, 2).MemberID); err != nil {
					t.Fatal(err)
				}
			}
			c.PutData(2, "")
			c.Restart(2)
		}
		stopEvery(c)
		c.Restart(0, 1)
		for replaced, dir := range former {
			c.PutData(2, dir)
			if err := rejectedStart(t, c.Config(2)); !errors.Is(err, cluster.ErrExpelled) || strings.Contains(err.Error(), "was replaced") != replaced {
				t.Errorf("replaced is %v: %v", replaced, err)
			}
		}
	})
}

// A process elsewhere has the flags of a member that reboots.
func TestSilentMemberIsNotReplaced(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareAuto(t, 1)
		c.Restart(0, 1, 2)
		c.Stop(2)
		own := *c.Config(2)
		c.Config(2).DataDir, c.Config(2).ListenPeerURLs = t.TempDir(), []string{"http://" + c.Host(2).FreeAddress()}
		stray := begin(t, c, 2)
		stray.waits(stray.told, "no process without data responds")
		*c.Config(2) = own
		c.Restart(2)
	})
}
