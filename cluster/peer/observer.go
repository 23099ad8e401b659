package peer

import pb "github.com/lni/dragonboat/v4/raftpb"

// observedSnapshot reports the snapshot of one connection to Replicas.BeginSnapshot.
type observedSnapshot struct {
	chunk func([]byte)
	end   func(complete bool)
}

func (s *observedSnapshot) add(t *Transport, member uint64, c *pb.Chunk, abort func()) {
	if t.cfg.Replicas != nil && c.ChunkId == 0 {
		s.chunk, s.end = t.cfg.Replicas.BeginSnapshot(c.From == t.cfg.Self, member, c.ShardID, c.Index, abort)
	}
	if s.chunk != nil {
		s.chunk(c.Data)
	}
}

// finish has an effect only the first time.
func (s *observedSnapshot) finish(complete bool) {
	if s.end != nil {
		s.end(complete)
	}
	*s = observedSnapshot{}
}
