// Package leadership places the leaders of raft groups where raft alone would be slow or uneven:
// at a start, after a crash, across a running cluster, on request, and when a member stops.
package leadership

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

const campaignInterval = 10 * time.Millisecond

// CampaignIfAlone starts an election at once if this member is the only voter of r. Dragonboat
// would wait a whole election timeout first. It returns when the group has a leader, when it turns
// out to have other voters, or when ctx ends.
func CampaignIfAlone(ctx context.Context, r *replica.Replica, transport *peer.Transport) {
	ticker := time.NewTicker(campaignInterval)
	defer ticker.Stop()
	for range ticker.C {
		if leader, _, _ := r.Leader(); leader != 0 || ctx.Err() != nil {
			return
		}
		switch voters := r.Voters(); {
		case len(voters) == 0: // nothing applied yet
		case len(voters) == 1 && voters[0] == r.Self:
			transport.Campaign(r.Shard)
		default:
			return
		}
	}
}
