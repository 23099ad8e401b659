package cluster_test

import (
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Status reports the replication traffic on both sides.
func TestFollowersAreMeasured(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		// Write in every round, because the leader may change and a new one has no measurements.
		poll.Until(t, "the leader has measured both followers, and they have counted appends", func() bool {
			mustPut(t, c.Nodes[0], "/k", "x")
			measured := false
			for _, n := range c.Nodes {
				if s := n.Status(); s.Leader == s.ID {
					measured = len(s.Followers) == 2 && s.AppendsSent.Count > 0 &&
						s.Followers[0].Latency.Maximum > 0 && s.Followers[1].Latency.Maximum > 0
				} else if s.AppendsReceived.Count == 0 {
					return false
				}
			}
			return measured
		})
	})
}

// Status may be called during and after Close, for example by monitoring.
func TestStatusOfAStoppedMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 1})
		n := c.Nodes[0]
		if s := n.Status(); len(s.Meta.Voters) != 1 || len(s.Groups[0].Voters) != 1 {
			t.Errorf("the voters are %v and %v, want this member", s.Meta.Voters, s.Groups[0].Voters)
		}
		c.Stop(0)
		if s := n.Status(); len(s.Meta.Voters) != 0 || len(s.Groups[0].Voters) != 0 {
			t.Errorf("the voters are %v and %v, and nothing runs", s.Meta.Voters, s.Groups[0].Voters)
		}
	})
}
