package raftfilter

import (
	"errors"
	"fmt"
	"path"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Snapshot is the record of a snapshot that arrives in chunks. The zero value expects the first chunk.
type Snapshot struct {
	next  uint64 // number of the next chunk
	first pb.Chunk
}

// Abort returns an empty last chunk for a snapshot of which Dragonboat has stored some chunks. The file is
// then invalid, so Dragonboat deletes it.
func (s *Snapshot) Abort(stored uint64) pb.Chunk {
	end := s.first
	end.ChunkId, end.FileChunkId, end.ChunkSize, end.ChunkCount = stored, stored, 0, pb.LastChunkCount
	return end
}

// pauseSnapshots reports whether to drop a response to a heartbeat, at which raft would begin another snapshot.
func (f *Filter) pauseSnapshots(m *pb.Message) bool {
	return f.cfg.PausesSnapshots != nil && f.cfg.PausesSnapshots(m.From, m.ShardID)
}

// CheckChunk validates the next chunk of a snapshot. The caller has checked its From and ReplicaID.
func (f *Filter) CheckChunk(s *Snapshot, c *pb.Chunk) error {
	p, here := f.cfg.Replicas.Position(c.ShardID)
	if !here {
		return fmt.Errorf("peer: a snapshot for shard %d, of which no replica runs here", c.ShardID)
	}
	if s.next == 0 {
		if err := f.checkFirst(c, p); err != nil {
			return err
		}
		s.first = *c
		s.first.Data = nil
	}
	switch first := &s.first; {
	case c.ShardID != first.ShardID || c.Index != first.Index || c.Term != first.Term || c.Filepath != first.Filepath || c.OnDiskIndex != first.OnDiskIndex:
		return errors.New("peer: parts of different snapshots on one connection")
	case c.ChunkId != s.next || c.FileChunkId != s.next || c.ChunkSize != uint64(len(c.Data)):
		return fmt.Errorf("peer: part %d of a snapshot came as number %d", c.ChunkId, s.next)
	case c.HasFileInfo || c.Witness || c.IsPoisonChunk():
		return errPayload
	}
	s.next++
	return nil
}

// checkFirst validates the snapshot's metadata in its first chunk.
func (f *Filter) checkFirst(c *pb.Chunk, p Position) error {
	switch name := fmt.Sprintf("snapshot-%016X.gbsnap", c.Index); {
	case c.Index == 0 || c.Index >= maxIndex || c.OnDiskIndex > c.Index:
		return errIndex
	case c.Term == 0 || c.Term > p.Term:
		return errTerm // a leader's heartbeats raise our term before its snapshot arrives
	case path.Base(c.Filepath) != name:
		return fmt.Errorf("peer: a snapshot comes as %.40q instead of %s", c.Filepath, name)
	}
	return f.checkMembership(c, p)
}

func (f *Filter) checkMembership(c *pb.Chunk, p Position) error {
	m := &c.Membership
	if m.ConfigChangeId == 0 || len(m.Addresses) == 0 || len(m.Witnesses) != 0 {
		return errors.New("peer: a snapshot without its group's members")
	}
	for _, replicas := range []map[uint64]string{m.Addresses, m.NonVotings} {
		for id, target := range replicas {
			if id == 0 || target != Target(id) {
				return fmt.Errorf("peer: a snapshot has replica %x at %.20q", id, target)
			}
		}
	}
	if _, learner := m.NonVotings[c.ReplicaID]; learner && c.Index > p.Commit && f.cfg.Replicas.Votes(c.ShardID) {
		return errors.New("peer: a snapshot makes a voter a learner")
	}
	return nil
}
