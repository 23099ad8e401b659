package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/lni/dragonboat/v4/raftio"

	"github.com/witan-kv/witan/cluster/internal/groupid"
)

func TestLeaderChanges(t *testing.T) {
	r, other := New(groupid.Meta(), Config{Self: 7}), New(groupid.Key(0), Config{Self: 7})
	listener := LeaderListener(func(shard uint64) *Replica { return map[uint64]*Replica{r.Shard: r, other.Shard: other}[shard] })
	for _, step := range []struct {
		leader, term uint64
		signalled    bool
		changes      uint64
	}{
		{7, 1, true, 1},
		{7, 1, false, 1}, // repeated
		{0, 2, true, 1},  // election
		{8, 2, true, 2},
	} {
		_, _, changed := r.Leader()
		listener.LeaderUpdated(raftio.LeaderInfo{ShardID: 1, LeaderID: step.leader, Term: step.term})
		signalled := false
		select {
		case <-changed:
			signalled = true
		default:
		}
		got := r.LeaderInfo()
		if signalled != step.signalled || got.Changes != step.changes || got.Term != step.term || r.IsLeader() != (step.leader == 7) {
			t.Errorf("after %+v: %+v, signalled %v", step, got, signalled)
		}
	}
	if got := other.LeaderInfo(); got != (LeaderInfo{}) {
		t.Errorf("another group has changed: %+v", got)
	}
}

func TestAnnouncementOutlastsRaftsLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(groupid.Meta(), Config{Self: 7, ElectionTimeout: time.Second})
		expiry := func() { <-time.After(r.ElectionTimeout); synctest.Wait() }
		for i, step := range []struct {
			do     func()
			leader uint64
		}{
			{func() { r.setLeader(8, 1); r.HearAnnouncement(8, 1); expiry() }, 8}, // raft still knows it
			{func() { r.HearAnnouncement(8, 1); r.setLeader(0, 1) }, 8},
			{expiry, 0},
			{func() { r.HearAnnouncement(8, 1) }, 8},
			{func() { r.setLeader(0, 2) }, 0}, // an election
			{func() { r.HearAnnouncement(8, 1) }, 0},
			{func() { r.HearAnnouncement(9, 3) }, 9},
			{expiry, 0},
			{func() { r.HearLeader(9, 3); r.setLeader(0, 3) }, 9},
			{expiry, 0},
			{func() { r.HearAnnouncement(9, 3); r.HearLeader(9, 3); expiry() }, 9},
			{func() { r.DoubtLeader(true); r.HearAnnouncement(9, 3) }, 0},
		} {
			if step.do(); r.LeaderInfo().ID != step.leader {
				t.Fatalf("step %d: %+v, want leader %d", i, r.LeaderInfo(), step.leader)
			}
		}
	})
}
