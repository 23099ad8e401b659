package peer

import (
	"time"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Campaign makes this member's replica of a group start an election now, as in a leadership
// transfer (Raft §3.10).
func (t *Transport) Campaign(shard uint64) {
	t.mu.Lock()
	started := t.started
	t.mu.Unlock()
	if started {
		t.messages(pb.MessageBatch{
			DeploymentId: t.cfg.Cluster, SourceAddress: Target(t.cfg.Self), BinVer: raftio.TransportBinVersion,
			Requests: []pb.Message{{Type: pb.TimeoutNow, ShardID: shard, To: t.cfg.Self, From: t.cfg.Self}},
		})
	}
}

// repeatTimeoutNow delivers the TimeoutNow message of a leadership transfer (Raft §3.10) several
// more times. Dragonboat ignores it while the replica has committed entries to apply, which is
// common under load. The group would then take no writes until the leader gives up, after 0.7
// election timeouts. Once the replica has campaigned, its term is higher and the copies have no
// effect.
func (t *Transport) repeatTimeoutNow(batch pb.MessageBatch) {
	for _, m := range batch.Requests {
		if m.Type != pb.TimeoutNow {
			continue
		}
		if _, busy := t.repeating.LoadOrStore(m.ShardID, true); busy {
			continue
		}
		again := batch
		again.Requests = []pb.Message{m}
		t.wg.Go(func() {
			defer t.repeating.Delete(m.ShardID)
			for pause := 2 * time.Millisecond; pause < 300*time.Millisecond; pause *= 2 {
				select {
				case <-t.ctx.Done():
					return
				case <-time.After(pause):
				}
				t.messages(again)
			}
		})
	}
}
