package peer

import (
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestLeadIsAnnouncedWhileEntriesMayBeOnTheirWay(t *testing.T) {
	b, now := newBacklogs(), time.Second
	replica, sibling := remoteReplica{member: 1, shard: 2}, remoteReplica{member: 1, shard: 3}
	expect := func(when string, want bool) {
		t.Helper()
		if now += time.Second; b.announce(replica, now) != want {
			t.Errorf("%s: announced is %t", when, !want)
		}
	}

	b.answer(replica, now)
	expect("at first, to open the connection", true)
	b.sending(replica.member, []pb.Message{{Type: pb.Heartbeat}}, now+1)
	expect("after a response", false)

	b.sending(replica.member, []pb.Message{{Type: pb.Replicate, ShardID: sibling.shard, Entries: make([]pb.Entry, 1)}}, now)
	b.answer(replica, now)
	expect("after a heartbeat that went with entries of another shard", true)
	b.answer(sibling, now)
	expect("after a later heartbeat of that shard", true)
	b.answer(replica, now)
	expect("after a later heartbeat of its own", false)

	now += outboxIdle / 2
	expect("before the connection would close", true)
	expect("just after that", false)
}
