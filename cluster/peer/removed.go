package peer

import pb "github.com/lni/dragonboat/v4/raftpb"

// remover is an optional interface of Config.Replicas.
type remover interface {
	// Removed is that of raftfilter.Config.
	Removed(shard uint64) (commit, term uint64, ok bool)
}

// reply sends a message for a replica that has stopped, or drops it if the member cannot be reached.
func (t *Transport) reply(m pb.Message) {
	t.wg.Go(func() {
		h := t.HeartbeatsTo(m.To)
		defer h.Close()
		h.conn.sendBatch(urgentLane, newBatch(t.cfg.Cluster, t.cfg.Self, m))
	})
}
