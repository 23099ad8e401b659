package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// A member that has stopped leads nothing, which makes it look like the best
// place for a leader. Each attempt to move one there holds up the group's writes.
func TestNoLeadershipForStoppedMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: 4})
		logs := []*simtest.Log{nodetest.KeepLog(c, 0), nodetest.KeepLog(c, 1)}
		c.Restart(0, 1)
		c.Restart(2)
		attempts := func(i int) int { return len(logs[i].With("leadership given away", `"to":"m2"`)) }
		poll.Until(t, "m2 leads a group", func() bool {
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
	})
}

// The balancer spreads the leaders evenly over the members.
func TestLeadersSpread(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 6})
		poll.Until(t, "every member leads two groups", func() bool {
			leads := make(map[uint64]int)
			for _, g := range c.Nodes[0].Status().Groups {
				leads[g.Leader]++
			}
			return len(leads) == 3 && leads[0] == 0 && leads[c.Nodes[0].Status().ID] == 2
		})
	})
}

func TestLeaderStops(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		var leader cluster.Member
		poll.Until(t, "there is a leader", func() (ok bool) {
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
	})
}

// After MoveLeader a member leads nothing, and the target keeps what it was given.
func TestMoveLeader(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 6})
		learner := c.Nodes[c.JoinLearner(0)].Status().ID
		leads := func(n *cluster.Node) map[uint64]int {
			s := n.Status()
			count := map[uint64]int{}
			for _, g := range s.Groups {
				count[g.Leader]++
			}
			return count
		}
		poll.Until(t, "every voter leads two groups", func() bool {
			return !slices.ContainsFunc(c.Nodes[:3], func(n *cluster.Node) bool { return leads(n)[n.Status().ID] != 2 })
		})
		from := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.MoveLeader(t.Context(), n.Status().ID) == nil })
		n, other := c.Nodes[from], c.Nodes[(from+1)%3]
		self, target := n.Status().ID, other.Status().ID
		if err := other.MoveLeader(t.Context(), self); !errors.Is(err, cluster.ErrNotLeader) {
			t.Errorf("asking a follower: %v", err)
		}
		for _, bad := range []uint64{0, 7, learner} {
			if err := n.MoveLeader(t.Context(), bad); !errors.Is(err, cluster.ErrBadTransferee) {
				t.Errorf("moving to %x: %v", bad, err)
			}
		}
		if err := n.MoveLeader(t.Context(), target); err != nil {
			t.Fatal(err)
		}
		if leads(n)[self] > 0 || n.Status().Meta.Leader == self {
			t.Fatalf("it still leads: %+v", n.Status())
		}
		time.Sleep(6 * time.Second)
		if count := leads(n); count[target] != 4 {
			t.Errorf("the groups were spread again: %v", count)
		}
	})
}

// A leader takes no writes while it waits for the target of a transfer to catch up.
func TestNoLeadershipForLaggingMember(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: 4})
		logs := []*simtest.Log{nodetest.KeepLog(c, 0), nodetest.KeepLog(c, 1)}
		c.Restart(0, 1, 2)
		letLeadAll(t, c.Nodes[0])
		c.Host(2).SlowDisk(2 * time.Second)
		for i := range 400 {
			mustPut(t, c.Nodes[0], fmt.Sprint("/k", i), "v")
			time.Sleep(50 * time.Millisecond)
		}
		for _, log := range logs {
			if attempts := log.With("leadership given away", `"to":"m2"`); len(attempts) > 0 {
				t.Error(attempts)
			}
		}
		c.Host(2).SlowDisk(0)
		poll.Until(t, "m2 leads a group", func() bool {
			s := c.Nodes[2].Status()
			return slices.ContainsFunc(s.Groups, func(g cluster.GroupStatus) bool { return g.Leader == s.ID })
		})
	})
}
