package leadership

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/beat"
)

// Announce tells the other members once per interval which groups this one leads, until ctx ends. On a slow
// link raft's heartbeats wait behind entries, and a follower would not know where to send renewals. A leader
// whose raft stands still says nothing, because it would not notice that it has lost its quorum.
func Announce(ctx context.Context, groups func() []*replica.Replica, members *membership.State, transport *peer.Transport, interval time.Duration) {
	for {
		batches := transport.RaftBatches()
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(interval):
		}
		if transport.RaftBatches() == batches {
			continue
		}
		for _, r := range groups() {
			leader, term, _ := r.Leader()
			if leader != r.Self {
				continue
			}
			for _, id := range members.Replicas(r.Entry) {
				if id != r.Self {
					transport.AnnounceLead(id, r.Shard, term)
				}
			}
		}
	}
}
