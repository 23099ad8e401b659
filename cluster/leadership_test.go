package cluster_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
)

// A member that has stopped leads nothing, which makes it look like the best
// place for a leader. Each attempt to move one there holds up the group's writes.
func TestNoLeadershipForStoppedMember(t *testing.T) {
	t.Parallel()
	c := clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: 4})
	logs := []*lines{keepLog(c, 0), keepLog(c, 1)}
	c.Restart(0, 1)
	c.Restart(2)
	attempts := func(i int) int { return len(logs[i].with("leadership given away", `"to":"m2"`)) }
	clustertest.Eventually(t, "m2 leads a group", func() bool {
		s := c.Nodes[2].Status()
		return slices.ContainsFunc(s.Groups, func(g cluster.GroupStatus) bool { return g.Leader == s.ID })
	})
	c.Stop(2)
	before := []int{attempts(0), attempts(1)}
	// Write for as long as m2 still counts as alive.
	pace := time.Tick(100 * time.Millisecond)
	for i := range 40 {
		mustPut(t, c.Nodes[0], fmt.Sprintf("/k%d", i), "v")
		<-pace
	}
	for i := range logs {
		if n := attempts(i) - before[i]; n > 1 { // one may have begun before the stop
			t.Errorf("m%d tried %d times to give a leadership to a member that has stopped", i, n)
		}
	}
}

// The balancer spreads the leaders evenly over the members.
func TestLeadersSpread(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 6})
	clustertest.Eventually(t, "every member leads two groups", func() bool {
		leads := make(map[uint64]int)
		for _, g := range c.Nodes[0].Status().Groups {
			leads[g.Leader]++
		}
		return len(leads) == 3 && leads[0] == 0 && leads[c.Nodes[0].Status().ID] == 2
	})
}

func TestLeaderStops(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Members: 3})
	var leader cluster.Member
	clustertest.Eventually(t, "there is a leader", func() (ok bool) {
		leader, ok = c.Nodes[0].Leader()
		return ok
	})
	for i, n := range c.Nodes {
		if n.Status().ID == leader.ID {
			c.Stop(i)
		}
	}
	for _, n := range c.Nodes {
		if n != nil {
			mustPut(t, n, "/k", "v")
		}
	}
}
