package cluster

import (
	"slices"
	"sync"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// positions knows how far the replicas of this member have come, from what is written to and read from the raft log.
type positions struct {
	mu sync.RWMutex
	at map[uint64]peer.Position // by shard
}

func (p *positions) get(shard uint64) (peer.Position, bool) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	at, ok := p.at[shard]
	return at, ok
}

// started notes where a replica begins.
func (p *positions) started(shard, snapshot uint64, s raftio.RaftState) {
	at := peer.Position{Term: s.State.Term, Commit: s.State.Commit, Last: snapshot}
	if s.EntryCount > 0 {
		at.Last = max(snapshot, s.FirstIndex+s.EntryCount-1)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.at == nil {
		p.at = map[uint64]peer.Position{}
	}
	p.at[shard] = at
}

// written notes what has been written.
func (p *positions) written(updates []pb.Update) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range updates {
		u := &updates[i]
		at := p.at[u.ShardID]
		if !pb.IsEmptySnapshot(u.Snapshot) {
			at.Last = u.Snapshot.Index
		}
		if n := len(u.EntriesToSave); n > 0 {
			at.Last, at.Grown = u.EntriesToSave[n-1].Index, true
		}
		if !pb.IsEmptyState(u.State) {
			at.Term, at.Commit = u.State.Term, u.State.Commit
		}
		if p.at == nil {
			p.at = map[uint64]peer.Position{}
		}
		p.at[u.ShardID] = at
	}
}

// replicas is what the peer port has to know of this member's replicas.
type replicas struct{ n *Node }

var _ peer.Replicas = replicas{}

// Position implements peer.Replicas.
func (r replicas) Position(shard uint64) (peer.Position, bool) {
	if !r.n.life.Reached(lifecycle.StartingReplicas) {
		return peer.Position{}, false // raft does not run yet
	}
	return r.n.raftLog.positions.get(shard)
}

// Log implements peer.Replicas.
func (r replicas) Log(shard, index uint64) (last, term uint64, ok bool) {
	if !r.n.life.Reached(lifecycle.StartingReplicas) {
		return 0, 0, false
	}
	log, err := r.n.nh.GetLogReader(shard)
	if err != nil {
		return 0, 0, false
	}
	if _, last = log.GetRange(); index <= last {
		term, _ = log.Term(index) // 0 if it is gone
	}
	return last, term, true
}

// Votes implements peer.Replicas.
func (r replicas) Votes(shard uint64) bool {
	return slices.Contains(replica.VotersByShard(r.n.nh)[shard], r.n.id.MemberID)
}

// Behind implements peer.Replicas.
func (r replicas) Behind(shard, last, expected uint64) { r.n.behind(shard, last, expected) }
