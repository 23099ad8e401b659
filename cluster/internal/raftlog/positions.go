package raftlog

import (
	"errors"
	"sync"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/peer"
)

// positions tracks the term, commit index and last index of each replica, from the reads and writes
// of the log. The transport validates incoming messages against them.
type positions struct {
	mu sync.RWMutex
	at map[uint64]peer.Position // by shard
}

// Position returns the position of a group's replica, or false if its log has not been read yet.
func (h *Host) Position(shard uint64) (peer.Position, bool) {
	p := &h.log.positions
	p.mu.RLock()
	defer p.mu.RUnlock()
	at, ok := p.at[shard]
	return at, ok
}

// FinalCommit returns the index and term of the last committed entry of a replica that has stopped. ok is false
// while the replica runs.
func (h *Host) FinalCommit(shard uint64) (index, term uint64, ok bool) {
	if _, _, _, err := h.GetLeaderID(shard); !errors.Is(err, dragonboat.ErrShardNotFound) {
		return 0, 0, false
	}
	at, _ := h.Position(shard)
	var entries []raftpb.Entry
	err := h.call(func() (err error) {
		entries, err = (&Log{host: h, shard: shard}).readBatch(at.Commit, at.Commit)
		return err
	})
	if err != nil || len(entries) == 0 {
		return 0, 0, false
	}
	return entries[0].Index, entries[0].Term, true
}

// started records the state that a replica starts from.
func (p *positions) started(shard, snapshot uint64, s raftio.RaftState) {
	at := peer.Position{Term: s.State.Term, Commit: s.State.Commit, Last: lastIndex(snapshot, s)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at[shard] = at
}

// written records updates that the log has accepted.
func (p *positions) written(updates []raftpb.Update) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range updates {
		u := &updates[i]
		at := p.at[u.ShardID]
		if !raftpb.IsEmptySnapshot(u.Snapshot) {
			at.Last = u.Snapshot.Index
		}
		if n := len(u.EntriesToSave); n > 0 {
			at.Last, at.Grown = u.EntriesToSave[n-1].Index, true
		}
		if !raftpb.IsEmptyState(u.State) {
			at.Term, at.Commit = u.State.Term, u.State.Commit
		}
		p.at[u.ShardID] = at
	}
}
