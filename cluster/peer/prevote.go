package peer

import (
	"sync"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// preVotes breaks the tie between two replicas whose requests for a pre-vote cross.
//
// Each would grant the other's request, then vote for itself, and wait for a new election timeout. On a slow link
// or disk that can happen several times in a row. So the replica with the lower id yields: it drops the other's
// response. Raft tolerates any lost message, and the replica yields only until its next request.
type preVotes struct {
	mu     sync.Mutex
	latest map[remoteReplica]preVote // the latest request to each replica with a higher id
}

type preVote struct {
	term, logTerm, logIndex uint64
	yields                  bool
}

func preVoteOf(m *pb.Message) preVote {
	return preVote{term: m.Term, logTerm: m.LogTerm, logIndex: m.LogIndex}
}

// sending must be called before messages are sent.
func (p *preVotes) sending(messages []pb.Message) {
	for i := range messages {
		m := &messages[i]
		if m.To < m.From || m.Type != pb.RequestPreVote && (m.Type != pb.RequestPreVoteResp || m.Reject) {
			continue
		}
		to := remoteReplica{m.To, m.ShardID}
		p.mu.Lock()
		if m.Type == pb.RequestPreVote {
			p.latest[to] = preVoteOf(m)
		} else {
			p.latest[to] = preVote{yields: true}
		}
		p.mu.Unlock()
	}
}

// drops must be called for each received message, and reports whether raft must not get it.
func (p *preVotes) drops(m *pb.Message) bool {
	if m.Type != pb.RequestPreVote && (m.Type != pb.RequestPreVoteResp || m.Reject) {
		return false
	}
	from := remoteReplica{m.From, m.ShardID}
	p.mu.Lock()
	defer p.mu.Unlock()
	// Raft will grant a request that equals its own, but the other's response may arrive before that is sent.
	if m.Type == pb.RequestPreVote && p.latest[from] == preVoteOf(m) {
		p.latest[from] = preVote{yields: true}
	}
	return m.Type == pb.RequestPreVoteResp && p.latest[from].yields
}
