package peer

import (
	"errors"
	"fmt"
	"path"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"
)

// maxChunk is above the largest snapshot chunk that Dragonboat sends: 2 MiB plus a header, a
// checksum and the group's membership.
const maxChunk = 3 << 20

// snapshotStream is the progress of the one snapshot that a connection may carry.
type snapshotStream struct {
	next  uint64 // number of the next chunk
	first pb.Chunk

	stored  uint64 // chunks that Dragonboat has taken
	partial int64  // their bytes, until the snapshot is complete or abandoned

	observed observedSnapshot
}

// checkChunk validates a snapshot chunk. Dragonboat writes a chunk to the file that the chunk
// names, and panics if that fails.
func (t *Transport) checkChunk(sender *caller, s *snapshotStream, c *pb.Chunk) error {
	if c.DeploymentId != t.cfg.Cluster || c.BinVer != raftio.TransportBinVersion || c.From != sender.from || c.ReplicaID != t.cfg.Self {
		return fmt.Errorf("peer: a snapshot from %x to %x came from %x", c.From, c.ReplicaID, sender.from)
	}
	p, here := t.cfg.Replicas.Position(c.ShardID)
	if !here {
		return fmt.Errorf("peer: a snapshot for shard %d, of which no replica runs here", c.ShardID)
	}
	if s.next == 0 {
		if err := t.checkFirst(c, p); err != nil {
			return err
		}
		s.first = *c
		s.first.Data = nil
	}
	f := &s.first
	switch {
	case c.ShardID != f.ShardID || c.Index != f.Index || c.Term != f.Term || c.Filepath != f.Filepath || c.OnDiskIndex != f.OnDiskIndex:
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
func (t *Transport) checkFirst(c *pb.Chunk, p Position) error {
	switch name := fmt.Sprintf("snapshot-%016X.gbsnap", c.Index); {
	case c.Index == 0 || c.Index >= maxIndex || c.OnDiskIndex > c.Index:
		return errIndex
	case c.Term == 0 || c.Term > p.Term:
		return errTerm // a leader's heartbeats raise our term before its snapshot arrives
	case path.Base(c.Filepath) != name:
		return fmt.Errorf("peer: a snapshot comes as %.40q instead of %s", c.Filepath, name)
	}
	return t.checkMembership(c, p)
}

func (t *Transport) checkMembership(c *pb.Chunk, p Position) error {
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
	if _, learner := m.NonVotings[t.cfg.Self]; learner && c.Index > p.Commit && t.cfg.Replicas.Votes(c.ShardID) {
		return errors.New("peer: a snapshot makes a voter a learner")
	}
	return nil
}
