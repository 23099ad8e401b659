package peer

import (
	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/raftfilter"
)

// Heartbeats sends heartbeats to one member beside Dragonboat's, on a lane without entries. It is for one
// goroutine at a time.
type Heartbeats struct{ conn messageConn }

// HeartbeatsTo returns the Heartbeats for a member. The caller closes them.
func (t *Transport) HeartbeatsTo(member uint64) *Heartbeats {
	return &Heartbeats{messageConn{ctx: t.ctx, t: t, to: t.remote(member)}}
}

// Send sends a heartbeat for each shard of terms, or drops them if the member cannot be reached. This
// member must have led the shard in that term. The heartbeats commit nothing and confirm no read.
func (h *Heartbeats) Send(terms map[uint64]uint64) { h.send(terms, raftfilter.Reminder) }

// Respond is Send for the shards that the other member leads. It sends responses to heartbeats.
func (h *Heartbeats) Respond(terms map[uint64]uint64) { h.send(terms, raftfilter.Presence) }

func (h *Heartbeats) send(terms map[uint64]uint64, message func(shard, from, to, term uint64) pb.Message) {
	if len(terms) == 0 {
		return
	}
	cfg := &h.conn.t.cfg
	batch := newBatch(cfg.Cluster, cfg.Self)
	for shard, term := range terms {
		batch.Requests = append(batch.Requests, message(shard, cfg.Self, h.conn.to.id, term))
	}
	h.conn.sendBatch(urgentLane, batch)
}

// Close releases the connection, which stays open.
func (h *Heartbeats) Close() { h.conn.Close() }
