package raftfilter

import pb "github.com/lni/dragonboat/v4/raftpb"

// progress is what a leader knows of a follower's log in one term.
type progress struct {
	term         uint64
	acknowledged uint64
	expected     uint64 // the last index, once all that was sent has arrived
	lags         bool   // committed entries follow the latest append
	probed       bool   // it has rejected an append, and has acknowledged nothing new since
}

// trimAppend removes the entries from an append if the follower would reject them, or was sent them already.
// If that guess is wrong, the response corrects expected, and raft sends the entries again.
func (p *progress) trimAppend(m *pb.Message) {
	if len(m.Entries) == 0 {
		return
	}
	if p.term != m.Term {
		*p = progress{term: m.Term, expected: m.LogIndex}
	}
	switch last := &m.Entries[len(m.Entries)-1]; {
	case m.LogIndex > p.expected:
		m.Entries = nil
	case last.Index <= p.expected: // ask whether the entries have arrived
		m.LogIndex, m.LogTerm, m.Entries = last.Index, last.Term, nil
	default:
		p.expected, p.lags = last.Index, last.Index < m.Commit
	}
}

// promptAppend records the response to an append. If a follower that lags has all that was sent, it adds a
// response to a heartbeat to invented, at which raft sends one more append.
func (f *Filter) promptAppend(m *pb.Message, invented []pb.Message) []pb.Message {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := &record(f.remotes, replicaID{m.From, m.ShardID}).progress
	if p.term != m.Term {
		return invented
	}
	if m.Reject {
		if m.LogIndex <= p.expected { // Hint is the follower's last index
			p.expected = min(m.LogIndex-1, m.Hint)
		}
		p.probed = p.probed || m.LogIndex > p.acknowledged
		return invented
	}
	p.probed = p.probed && m.LogIndex <= p.acknowledged
	p.acknowledged, p.expected = max(p.acknowledged, m.LogIndex), max(p.expected, m.LogIndex)
	if !p.lags || m.LogIndex != p.expected {
		return invented
	}
	p.lags = false
	return append(invented, Presence(m.ShardID, m.From, m.To, m.Term))
}

// Acknowledged returns how far a member has confirmed a shard's log while this member last led the shard.
func (f *Filter) Acknowledged(member, shard uint64) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r := f.remotes[replicaID{member, shard}]; r != nil {
		return r.progress.acknowledged
	}
	return 0
}
