package cluster

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// standAlonePause is how often a lone voter without a leader is told to stand.
const standAlonePause = 10 * time.Millisecond

// standAlone makes this member the leader of a group at once if it is the
// group's only voter: there is nobody to wait for, and Dragonboat would let a
// whole election time-out pass. It returns when the group has a leader or
// turns out to have more voters.
func (n *Node) standAlone(ctx context.Context, g *replica.Replica) {
	ticker := time.NewTicker(standAlonePause)
	defer ticker.Stop()
	for range ticker.C {
		if leader, _, _ := g.Leader(); leader != 0 || ctx.Err() != nil {
			return
		}
		switch voters := g.Voters(); {
		case len(voters) == 0: // nothing applied yet
		case len(voters) == 1 && voters[0] == n.id.MemberID:
			n.transport.Stand(g.Shard)
		default:
			return
		}
	}
}
