package cluster

import (
	"sync"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"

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
