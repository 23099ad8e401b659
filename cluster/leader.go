package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// Reasons for which MoveLeader refuses.
var (
	// ErrNotLeader means that another member leads.
	ErrNotLeader = errors.New("cluster: this member is not the leader")
	// ErrBadTransferee means that the target is no member, is a learner, or does not run.
	ErrBadTransferee = errors.New("cluster: the leadership can only go to a voting member that runs")
)

// restTime is how long balancers give no group to a member after MoveLeader, unless it restarts.
const restTime = time.Hour

// MoveLeader makes target the leader of the flat group, or of the first key group while there is none.
// This member must lead that group. Operators call it before they stop a member, so the other groups
// that this member leads go to target too. It returns when all have moved.
func (n *Node) MoveLeader(ctx context.Context, target uint64) error {
	main := n.mainReplica()
	if !main.IsLeader() {
		return ErrNotLeader
	}
	if target == n.id.MemberID {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, n.metaGroup.Timeout, ErrTimeout)
	defer cancel()
	if err := n.metaGroup.ReadIndex(ctx); err != nil {
		return err
	}
	// A leader takes no writes while it tries to transfer, so it does not try in vain.
	if r, _ := n.meta.Record(target); !r.Started() || r.IsLearner || r.Leaving || n.transport.Probe(ctx, target) != nil {
		return ErrBadTransferee
	}
	n.movedAway.Store(new(time.Now()))
	if err := leadership.Move(ctx, main, n.replicas(), target); err != nil {
		n.movedAway.Store(nil)
		return err
	}
	n.log.Info().Str("to", n.peers.NameOf(target)).Msg("leadership given away on request")
	return nil
}

// mainReplica returns the group whose leader the v3 API shows.
func (n *Node) mainReplica() *replica.Replica {
	groups, _ := n.groups.running()
	if i := slices.IndexFunc(groups, func(g *group) bool { return g.Kind == catalog.FlatKind }); i >= 0 {
		return groups[i].Replica
	}
	return groups[0].Replica
}

// balancedReplicas returns the groups whose leaders are spread over the members. The flat group is none of
// them: v3's clients see its leader, and expect it to move only when they ask or a member fails.
func (n *Node) balancedReplicas() []*replica.Replica {
	return slices.DeleteFunc(n.groups.replicas(), func(r *replica.Replica) bool { return r.Kind == catalog.FlatKind })
}

// resting reports whether this member declines the groups that a balancer would give it. That ends early
// when it leads the main group again.
func (n *Node) resting() bool {
	moved := n.movedAway.Load()
	if moved == nil {
		return false
	}
	main := n.mainReplica().LeaderInfo()
	return time.Since(*moved) < restTime && (main.ID != n.id.MemberID || main.Since.Before(*moved))
}

// inSync reports whether this member has caught up and follows a leader in every group. A learner that
// falls behind loses its leaders (leadership.Follow).
func (n *Node) inSync() bool {
	return n.life.Reached(lifecycle.Serving) && !slices.ContainsFunc(n.replicas(), func(r *replica.Replica) bool { return r.LeaderInfo().ID == 0 })
}
