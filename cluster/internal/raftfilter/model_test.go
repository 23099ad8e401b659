package raftfilter

import (
	"slices"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

type role int

const (
	follower role = iota
	preCandidate
	candidate
	leader
)

// model is a replica that handles messages as Dragonboat's raft.go does, without snapshots and changes of
// membership. Dragonboat's own raft is private, and draws random numbers that no seed repeats.
type model struct {
	id, shard uint64
	peers     []uint64
	out       []pb.Message

	role            role
	term, vote      uint64
	log             []uint64 // the term of each entry; log[0] is 0
	commit, applied uint64
	votes           map[uint64]bool
	followers       map[uint64]*flow
}

// flow is Dragonboat's remote. Until it streams, a leader sends one append and pauses.
type flow struct {
	match, next     uint64
	streams, paused bool
}

func (r *model) last() uint64 { return uint64(len(r.log) - 1) }

func (r *model) isQuorum(others int) bool { return others >= len(r.peers)/2 }

func (r *model) send(to uint64, m pb.Message) {
	m.From, m.To, m.ShardID, m.Term = r.id, to, r.shard, max(m.Term, r.term)
	r.out = append(r.out, m)
}

func (r *model) campaign(as role) {
	request := pb.Message{Type: pb.RequestPreVote, Term: r.term + 1, LogIndex: r.last(), LogTerm: r.log[r.last()]}
	if r.role, r.votes = as, map[uint64]bool{}; as == candidate {
		request.Type, r.term, r.vote = pb.RequestVote, r.term+1, r.id
	}
	for _, to := range r.peers {
		r.send(to, request)
	}
}

func (r *model) lead() {
	r.role, r.followers = leader, map[uint64]*flow{}
	for _, id := range r.peers {
		r.followers[id] = &flow{next: r.last() + 1}
	}
	r.propose()
}

func (r *model) propose() {
	r.log = append(r.log, r.term)
	r.replicate(r.peers...)
}

// heartbeat sends heartbeats, which belong to a read unless read is 0.
func (r *model) heartbeat(read uint64) {
	for _, to := range r.peers {
		r.send(to, pb.Message{Type: pb.Heartbeat, Commit: min(r.followers[to].match, r.commit), Hint: read, HintHigh: read})
	}
}

func (r *model) replicate(peers ...uint64) {
	for _, to := range peers {
		f := r.followers[to]
		if f.paused {
			continue
		}
		m := pb.Message{Type: pb.Replicate, LogIndex: f.next - 1, LogTerm: r.log[f.next-1], Commit: r.commit}
		for i := f.next; i <= r.last() && len(m.Entries) < 3; i++ {
			m.Entries = append(m.Entries, entry(i, r.log[i]))
		}
		if f.paused = !f.streams && len(m.Entries) > 0; f.streams {
			f.next += uint64(len(m.Entries))
		}
		r.send(to, m)
	}
}

func (r *model) handle(m pb.Message) {
	keepsTerm := m.Type == pb.RequestPreVote || m.Type == pb.RequestPreVoteResp && !m.Reject
	if m.Term > r.term && !keepsTerm {
		r.role, r.term, r.vote = follower, m.Term, 0
	}
	upToDate := slices.Compare([]uint64{m.LogTerm, m.LogIndex}, []uint64{r.log[r.last()], r.last()}) >= 0
	switch {
	case m.Term != 0 && m.Term < r.term:
		if slices.Contains([]pb.MessageType{pb.RequestPreVote, pb.Replicate, pb.Heartbeat, pb.TimeoutNow}, m.Type) {
			r.send(m.From, pb.Message{Type: pb.NoOP})
		}
	case m.Type == pb.RequestPreVote && m.Term > r.term && upToDate:
		r.send(m.From, pb.Message{Type: pb.RequestPreVoteResp, Term: m.Term})
	case m.Type == pb.RequestPreVote:
		r.send(m.From, pb.Message{Type: pb.RequestPreVoteResp, Reject: true})
	case m.Type == pb.RequestVote:
		if r.vote == 0 && upToDate {
			r.vote = m.From
		}
		r.send(m.From, pb.Message{Type: pb.RequestVoteResp, Reject: r.vote != m.From})
	case m.Type == pb.RequestPreVoteResp && !m.Reject && r.role == preCandidate:
		if r.votes[m.From] = true; r.isQuorum(len(r.votes)) {
			r.campaign(candidate)
		}
	case m.Type == pb.RequestVoteResp && !m.Reject && r.role == candidate:
		if r.votes[m.From] = true; r.isQuorum(len(r.votes)) {
			r.lead()
		}
	case m.Type == pb.TimeoutNow && r.role == follower && r.applied == r.commit:
		r.campaign(candidate)
	case m.Type == pb.Heartbeat:
		r.role, r.commit = follower, max(r.commit, m.Commit)
		r.send(m.From, pb.Message{Type: pb.HeartbeatResp, Hint: m.Hint, HintHigh: m.HintHigh})
	case m.Type == pb.HeartbeatResp && r.role == leader:
		f := r.followers[m.From]
		if f.paused = false; f.match < r.last() {
			r.replicate(m.From)
		}
	case m.Type == pb.Replicate:
		r.role = follower
		r.send(m.From, r.handleAppend(m))
	case m.Type == pb.ReplicateResp && r.role == leader:
		r.handleAppendResponse(m, r.followers[m.From])
	}
}

func (r *model) handleAppend(m pb.Message) (response pb.Message) {
	if m.LogIndex < r.commit {
		return pb.Message{Type: pb.ReplicateResp, LogIndex: r.commit}
	}
	if m.LogIndex > r.last() || r.log[m.LogIndex] != m.LogTerm {
		return pb.Message{Type: pb.ReplicateResp, LogIndex: m.LogIndex, Reject: true, Hint: r.last()}
	}
	for _, e := range m.Entries {
		if e.Index > r.last() || r.log[e.Index] != e.Term {
			r.log = append(r.log[:e.Index], e.Term)
		}
	}
	last := m.LogIndex + uint64(len(m.Entries))
	r.commit = max(r.commit, min(last, m.Commit))
	return pb.Message{Type: pb.ReplicateResp, LogIndex: last}
}

func (r *model) handleAppendResponse(m pb.Message, f *flow) {
	if !m.Reject {
		f.next = max(f.next, m.LogIndex+1)
	}
	switch {
	case m.Reject && f.streams && m.LogIndex > f.match, m.Reject && !f.streams && m.LogIndex == f.next-1:
		if f.next = max(1, min(m.LogIndex, m.Hint+1)); f.streams {
			f.next = f.match + 1
		}
		f.streams, f.paused = false, false
		r.replicate(m.From)
	case !m.Reject && m.LogIndex > f.match:
		paused := f.paused
		if !f.streams {
			f.next = m.LogIndex + 1
		}
		f.match, f.streams, f.paused = m.LogIndex, true, false
		var matches []uint64
		for _, other := range r.followers {
			matches = append(matches, other.match)
		}
		slices.Sort(matches)
		if index := matches[len(matches)/2]; index > r.commit && r.log[index] == r.term {
			r.commit = index
			r.replicate(r.peers...)
		} else if paused {
			r.replicate(m.From)
		}
	}
}
