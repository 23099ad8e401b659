package peer

import pb "github.com/lni/dragonboat/v4/raftpb"

// reply sends a message for a replica that has stopped, or drops it if the member cannot be reached.
func (t *Transport) reply(m pb.Message) {
	t.wg.Go(func() {
		h := t.HeartbeatsTo(m.To)
		defer h.Close()
		h.conn.sendBatch(urgentLane, newBatch(t.cfg.Cluster, t.cfg.Self, m))
	})
}
