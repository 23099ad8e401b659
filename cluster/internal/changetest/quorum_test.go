package changetest

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// A member that catches up responds, but cannot stand in for a lost voter. So at each step of its way to a vote, the
// removal of a second voter must be rejected or leave a quorum.
func TestJoinerIsNoVoter(t *testing.T) {
	simtest.Long(t)
	series(t, 3, func(s *site, step int) bool {
		n, running := s.serving(0), s.serving(1).Status().ID
		s.start(s.spare)
		return s.atStep(s.spare, step, outcome{voters: upTo(4)}, func(proceed func()) {
			s.stop(2)
			s.t.Log("the removal:", n.RemoveMember(s.t.Context(), running))
			proceed()
			s.expectService(0)
			s.expectService(s.spare)
		})
	})
}

// Nor do members that have never started keep a lost voter in the cluster.
func TestUnstartedMembersAreNoVoters(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, 3)
		n, lost := s.serving(0), s.serving(2).Status().ID
		for range 2 {
			_, err := n.AddMember(t.Context(), []string{"http://" + s.c.Host(s.spare).FreeAddress()})
			s.must(err)
		}
		s.stop(2)
		s.must(n.RemoveMember(t.Context(), lost))
		s.expectService(1)
	})
}

// A voter fails just after the removal of another has passed the check. The two that run go on until it is back.
func TestRemovalWaitsForItsQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, 3)
		time.Sleep(time.Second)
		failing := s.processes[2].Load()
		s.onSync.Store(new(func(int) { failing.unplug() }))
		want := s.remove(1)
		time.Sleep(10 * time.Second)
		s.expectService(0)
		s.stop(2)
		s.start(2)
		s.expect(want)
	})
}

// A member whose removal is unfinished stays after a restart, because the others need its vote.
func TestLeavingMemberVotesAfterRestart(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, 2)
		n, id := s.serving(0), s.serving(1).Status().ID
		s.stop(1)
		s.c.Host(0).SlowDisk(100 * time.Millisecond)
		s.start(1)
		poll.Until(t, "m1 is removed", func() bool { return errors.Is(n.RemoveMember(t.Context(), id), cluster.ErrMemberRemoved) })
		s.expect(outcome{voters: []int{0}, removed: []int{1}})
	})
}

// With a vote for a fourth member that reaches only the leader, the cluster could no longer lose that leader.
func TestJoinerNeedsLinksToVote(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, 3)
		simtest.Partition([]*simtest.Host{s.c.Host(s.spare)}, []*simtest.Host{s.c.Host(1), s.c.Host(2)})
		s.start(s.spare)
		time.Sleep(20 * time.Second)
		if members := s.serving(0).Members(); !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Name == "m3" }) {
			t.Fatalf("m3 has not caught up: %v", members)
		}
		s.stop(0)
		s.expectService(1)
		simtest.Of(t).Heal()
		s.start(0)
		s.expect(outcome{voters: upTo(4)})
	})
}
