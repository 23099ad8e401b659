package peer

import (
	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Heartbeats sends heartbeats to one member beside Dragonboat's, on a connection of its own. It is for one
// goroutine at a time.
type Heartbeats struct{ conn messageConn }

// HeartbeatsTo returns the Heartbeats for a member. The caller closes them.
func (t *Transport) HeartbeatsTo(member uint64) *Heartbeats {
	return &Heartbeats{messageConn{ctx: t.ctx, t: t, to: member}}
}

// Send sends a heartbeat for each shard of terms, or drops them if the member cannot be reached. This
// member must have led the shard in that term. The heartbeats commit nothing and confirm no read.
func (h *Heartbeats) Send(terms map[uint64]uint64) {
	cfg := &h.conn.t.cfg
	batch := pb.MessageBatch{DeploymentId: cfg.Cluster, SourceAddress: Target(cfg.Self), BinVer: raftio.TransportBinVersion}
	for shard, term := range terms {
		batch.Requests = append(batch.Requests, pb.Message{Type: pb.Heartbeat, ShardID: shard, From: cfg.Self, To: h.conn.to, Term: term})
	}
	h.conn.sendBatch(batch)
}

// Close closes the connection.
func (h *Heartbeats) Close() { h.conn.Close() }
