package raftfilter

import (
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Reminder returns a heartbeat that commits nothing and belongs to no read. leader must have led the shard in term.
func Reminder(shard, leader, to, term uint64) pb.Message {
	return pb.Message{Type: pb.Heartbeat, ShardID: shard, From: leader, To: to, Term: term}
}

// Presence returns a response to a heartbeat that confirms no read. leader must have led the shard in term.
func Presence(shard, follower, leader, term uint64) pb.Message {
	return pb.Message{Type: pb.HeartbeatResp, ShardID: shard, From: follower, To: leader, Term: term}
}

// splitHeartbeat moves a new commit index from a heartbeat into an empty append, which it adds to invented.
// Validation is not enough, because the log may change before raft handles the heartbeat.
//
// A leader's heartbeat commits only entries that this member has acknowledged. If the log ends
// before them, the data directory was rolled back (docs/internals/libraries.md §0.5). A rollback shows before any new
// entry is appended, so after that the message itself must be wrong.
func (f *Filter) splitHeartbeat(m *pb.Message, p Position, invented []pb.Message) []pb.Message {
	commit := m.Commit
	if commit <= p.Commit {
		return invented
	}
	m.Commit = p.Commit
	switch last, term, ok := f.cfg.Replicas.Log(m.ShardID, commit); {
	case !ok || m.Term < p.Term: // no replica, or a former leader
	case commit > last && p.Grown:
		f.cfg.Rejected(m, errIndex)
	case commit > last:
		f.cfg.Replicas.Behind(m.ShardID, last, commit)
	case term == 0: // covered by a snapshot, so the commit index will pass it anyway
	default:
		return append(invented, pb.Message{
			Type: pb.Replicate, From: m.From, To: m.To, ShardID: m.ShardID, Term: m.Term, LogIndex: commit, LogTerm: term, Commit: commit,
		})
	}
	return invented
}

// thinBurst reports whether m, a response to a heartbeat without a stamp, can be dropped in favour of a later one.
//
// When a broken link returns, a follower responds at once to the heartbeats of all reads since the break. While raft
// probes that follower, it reads the missing entries from its disk again for each response, and serves nobody meanwhile.
//
// The responses of other followers must all pass. Raft confirms earlier reads together with a later one, but its
// replies to the members that have forwarded them name only that later read, so they would have to be repeated.
func (f *Filter) thinBurst(m *pb.Message, later []pb.Message) bool {
	if !isSuperseded(m, later) {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	p := &record(f.remotes, replicaID{m.From, m.ShardID}).progress
	return p.probed && p.term == m.Term
}

// isSuperseded reports whether a later response in the same group and term confirms at least as much as m.
func isSuperseded(m *pb.Message, later []pb.Message) bool {
	for i := range later {
		next := &later[i]
		if next.Type != pb.HeartbeatResp || next.ShardID != m.ShardID || next.Term != m.Term {
			continue
		}
		confirmsRead := next.Hint != 0 && next.HintHigh&stampBit == 0
		if confirmsRead || m.Hint == 0 {
			return true
		}
	}
	return false
}

// A stamp has the time in Hint, and stampBit with the boot count in HintHigh. A read has a tick count
// in HintHigh, which never reaches stampBit.
const (
	stampBit      = 1 << 63
	stampInterval = time.Second // for each replica
)

// stamp puts the time into a heartbeat that belongs to no read, if a stamp is due.
func (f *Filter) stamp(m *pb.Message, to *remote, now time.Duration) {
	if f.cfg.RoundTrip != nil && m.Hint == 0 && m.HintHigh == 0 && now >= to.nextStamp {
		m.Hint, m.HintHigh, to.nextStamp = uint64(now), stampBit|f.cfg.Boots, now+stampInterval
	}
}

// takeStamp removes the stamp from a response, and reports the round trip if this process began it.
func (f *Filter) takeStamp(m *pb.Message, now time.Duration) {
	if m.HintHigh&stampBit == 0 {
		return
	}
	if f.cfg.RoundTrip != nil && m.HintHigh == stampBit|f.cfg.Boots && m.Hint <= uint64(now) {
		f.cfg.RoundTrip(m.From, m.ShardID, time.Duration(m.Hint), now)
	}
	m.Hint, m.HintHigh = 0, 0
}
