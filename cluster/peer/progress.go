package peer

import (
	"sync"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// progress lets a follower that lags catch up at the speed of its link. Dragonboat has no flow control for that.
//
// Amid writes raft sends too much: another append with each write. Dragonboat drops what its queue cannot hold, and
// raft then goes back, often too far. So an append that the follower would reject, or has already, travels without
// its entries. The response corrects progress if it was wrong, and raft then sends the entries again.
//
// Without writes raft sends too little: an append after each heartbeat, or 5 MB/s. So the acknowledgement of the
// latest append also counts as the response to a heartbeat. That adds at most one append to those on their way.
type progress struct {
	mu sync.Mutex
	of map[remoteReplica]*followerLog
}

// followerLog is what a leader knows of a follower's log in its term.
type followerLog struct {
	term         uint64
	acknowledged uint64
	expected     uint64 // the last index, once all that was sent has arrived
	lags         bool   // committed entries follow the latest append
}

// sending must be called before messages are sent. It removes the entries that are of no use.
func (p *progress) sending(messages []pb.Message) {
	for i := range messages {
		if m := &messages[i]; m.Type == pb.Replicate && len(m.Entries) > 0 {
			p.sendingEntries(m)
		}
	}
}

func (p *progress) sendingEntries(m *pb.Message) {
	to, last := remoteReplica{m.To, m.ShardID}, &m.Entries[len(m.Entries)-1]
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.of[to]
	if f == nil || f.term != m.Term {
		f = &followerLog{term: m.Term, expected: m.LogIndex}
		p.of[to] = f
	}
	switch {
	case m.LogIndex > f.expected:
		m.Entries = nil
	case last.Index <= f.expected: // this asks whether they have arrived
		m.LogIndex, m.LogTerm, m.Entries = last.Index, last.Term, nil
	default:
		f.expected, f.lags = last.Index, last.Index < m.Commit
	}
}

// received must be called for each message. It appends a response to a heartbeat to more, if a follower that
// lags has all that was sent. That response confirms no read.
func (p *progress) received(m *pb.Message, more []pb.Message) []pb.Message {
	if m.Type != pb.ReplicateResp {
		return more
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.of[remoteReplica{m.From, m.ShardID}]
	if f == nil || f.term != m.Term {
		return more
	}
	if m.Reject {
		if m.LogIndex <= f.expected { // Hint is the follower's last index
			f.expected = min(m.LogIndex-1, m.Hint)
		}
		return more
	}
	f.acknowledged, f.expected = max(f.acknowledged, m.LogIndex), max(f.expected, m.LogIndex)
	if !f.lags || m.LogIndex != f.expected {
		return more
	}
	f.lags = false
	return append(more, pb.Message{Type: pb.HeartbeatResp, From: m.From, To: m.To, ShardID: m.ShardID, Term: m.Term})
}

// Acknowledged returns how far a member has confirmed a shard's log while this one last led the shard.
func (t *Transport) Acknowledged(member, shard uint64) uint64 {
	t.progress.mu.Lock()
	defer t.progress.mu.Unlock()
	if f := t.progress.of[remoteReplica{member, shard}]; f != nil {
		return f.acknowledged
	}
	return 0
}
