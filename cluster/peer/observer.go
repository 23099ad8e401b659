package peer

import pb "github.com/lni/dragonboat/v4/raftpb"

// observer is an optional interface of Config.Replicas. A leader learns from it for whom to keep its log.
type observer interface {
	// BeginSnapshot is called for each snapshot to or from a member. abort ends a snapshot that is being sent. Both results may be nil.
	BeginSnapshot(sending bool, member, shard, index uint64, abort func()) (chunk func([]byte), end func(complete bool))
	// PausesSnapshots is that of raftfilter.Config.
	PausesSnapshots(member, shard uint64) bool
}

// observedSnapshot reports the snapshot of one connection to the observer.
type observedSnapshot struct {
	chunk func([]byte)
	end   func(complete bool)
}

func (s *observedSnapshot) add(t *Transport, member uint64, c *pb.Chunk, abort func()) {
	if o, ok := t.cfg.Replicas.(observer); ok && c.ChunkId == 0 {
		s.chunk, s.end = o.BeginSnapshot(c.From == t.cfg.Self, member, c.ShardID, c.Index, abort)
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
