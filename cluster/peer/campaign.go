package peer

import (
	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/raftfilter"
)

// Campaign makes this member's replica of a group start an election now, as in a leadership
// transfer (Raft §3.10).
func (t *Transport) Campaign(shard uint64) {
	t.deliver(newBatch(t.cfg.Cluster, t.cfg.Self, raftfilter.Campaign(shard, t.cfg.Self)))
}

// Nominate is Campaign for any voter, in each shard of terms. The voter must have saved that term, and campaigns only
// if it is still a follower in it. The message may be lost.
func (t *Transport) Nominate(member uint64, terms map[uint64]uint64) {
	batch := newBatch(t.cfg.Cluster, t.cfg.Self)
	for shard, term := range terms {
		batch.Requests = append(batch.Requests, raftfilter.Nomination(shard, t.cfg.Self, member, term))
	}
	if member == t.cfg.Self {
		t.deliver(batch)
		return
	}
	conn := messageConn{ctx: t.ctx, t: t, to: t.remote(member)}
	defer conn.Close()
	conn.sendBatch(urgentLane, batch)
}

// deliver gives this member's own messages to its raft. Close waits for it, because Dragonboat then frees its engine.
func (t *Transport) deliver(batch pb.MessageBatch) {
	t.mu.Lock()
	running := t.started && !t.closed
	if running {
		t.wg.Add(1)
		defer t.wg.Done()
	}
	t.mu.Unlock()
	if running {
		t.messages(batch)
	}
}

// reportElections calls Config.Election. A candidate that got a TimeoutNow puts its id into the hint (Raft §4.2.3).
func (t *Transport) reportElections(messages []pb.Message) {
	for i := range messages {
		if m := &messages[i]; m.Type == pb.RequestVote && t.cfg.Election != nil {
			t.cfg.Election(m.ShardID, m.From, m.Term, m.Hint == m.From)
		}
	}
}
