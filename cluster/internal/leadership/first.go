package leadership

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// CampaignFirst spares a group that was just added the election timeout. One of its initial members calls it.
// It waits until the others run so many added groups, because a request for a vote is lost on a member
// without the replica, and is not repeated. It does nothing if an election has begun by then.
func CampaignFirst(ctx context.Context, r *replica.Replica, founders []uint64, added int, transport *peer.Transport) {
	ctx, cancel := context.WithTimeout(ctx, r.ElectionTimeout)
	defer cancel()
	for _, member := range founders {
		for member != r.Self {
			if claim, err := transport.Ask(ctx, member); err != nil || claim.Release.Added >= added {
				break
			}
			time.Sleep(campaignInterval)
		}
	}
	// Raft ignores the call while the replica applies its first entries. A new log has term 1.
	for ; ctx.Err() == nil && r.Term() <= 1; time.Sleep(campaignInterval) {
		if len(r.Voters()) == len(founders) {
			transport.Campaign(r.Shard)
		}
	}
}
