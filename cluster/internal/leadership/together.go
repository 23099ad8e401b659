package leadership

import (
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// Each group elects its leader alone, but a leader depends on the other groups. It needs the meta group to check
// the permissions of a write and to change members, and all groups to be ready. If the link between two leaders
// breaks, each keeps its quorum through a third member, so raft sees no reason for an election. Three rules end that:
//
//   - The groups that are not spread follow the main group (gather). With one key group there is then one leader, and
//     a broken link costs at most the follower at its other end, as with a single raft group.
//   - A leader that is cut off from another leader gives all its groups to a voter that hears every leader (escape).
//   - No group is moved for a priority or for the load to a voter that misses a member which this leader reaches
//     (wellConnected). That would undo the second rule, again and again.
//
// A flapping link looks healthy between its failures, so the third rule does not cover it. Instead, a member counts
// each escape as its own failure, and declines groups during the back-off (Mover.Resting). Its peers cannot count
// for it, because to them an escape looks like any other transfer.
//
// The main group moves last under all three rules, because clients see its leader.

// Times in election timeouts.
const (
	// gatherAfter lets an election or a transfer of all groups end first.
	gatherAfter = 1
	// escapeAfter is above the time for which other voters may still name a leader that has crashed.
	escapeAfter = 2
	// mainEscapeAfter lets the other leader go first, which is enough unless it runs an earlier release.
	mainEscapeAfter = 5
)

// wellConnected removes the candidates that cannot reach a voter which this member reaches. Earlier releases do not tell.
func (b *Balancer) wellConnected(ctx context.Context, candidates []uint64) []uint64 {
	ctx, cancel := context.WithTimeout(ctx, b.ElectionTimeout)
	defer cancel()
	reached := func(id uint64) bool { return !b.Members.State.IsLearner(id) && b.Members.Transport.Link(id).Err == nil }
	for id, unreached := range membership.Poll[[]uint64](ctx, b.Members, slices.Clone(candidates), membership.UnreachedSubject, nil) {
		if slices.ContainsFunc(unreached, reached) {
			candidates = slices.DeleteFunc(candidates, func(other uint64) bool { return other == id })
		}
	}
	return candidates
}

// gather transfers the groups that are not spread to the leader of the main group, and reports whether it has tried.
// That member has won an election, which counts for all these groups, whatever its rank.
func (b *Balancer) gather(ctx context.Context) bool {
	main, spread := b.Main().LeaderInfo(), b.Spread()
	if main.ID == 0 || main.ID == b.Main().Self {
		return false
	}
	rank, wait := b.Members.RankOf(main.ID), gatherAfter*b.ElectionTimeout
	if rank.Slow || rank.Priority < b.Ranks.Priority() {
		wait = (minUptime + 2*balanceEvery) * b.ElectionTimeout // it is about to step aside
	}
	apart := slices.DeleteFunc(ledOf(b.Groups()), func(r *replica.Replica) bool {
		return slices.Contains(spread, r) || time.Since(r.LeaderInfo().Since) < wait
	})
	if len(apart) == 0 || time.Since(main.Since) < wait || rank.Failing && b.failedTarget == main.ID {
		return false
	}
	if _, ready := b.successor(ctx, []uint64{main.ID}, apart...); !ready || b.Main().LeaderInfo() != main || b.onHold() {
		return false
	}
	moved := b.give(ctx, main.ID, apart...)
	b.Log.Info().Str("to", b.Members.Directory.NameOf(main.ID)).Bool("moved", moved).Msg("leadership passed on to keep the groups on one leader")
	return true
}

// escape transfers all groups if this member is cut off from the leader of another group, and reports whether it has
// tried. Ranks choose among the voters that hear every leader, but neither they nor a hold keep the groups here.
func (b *Balancer) escape(ctx context.Context) bool {
	groups, led := b.Groups(), ledOf(b.Groups())
	i := slices.IndexFunc(groups, b.cutOffFromLeader)
	if len(led) == 0 || i < 0 {
		return false
	}
	candidates := slices.DeleteFunc(b.Members.Directory.OtherVoterIDs(), func(id uint64) bool {
		return id == b.failedTarget && b.pausing() || !b.hearsAllLeaders(ctx, id)
	})
	target, _ := b.Members.Successor(ctx, candidates, led...)
	if target == 0 || !b.Members.KeepsUp(ctx, target, led, b.ElectionTimeout) || !b.cutOffFromLeader(groups[i]) {
		return false
	}
	moved := b.give(ctx, target, led...)
	b.Log.Warn().Any("group", groups[i].Label()).Str("to", b.Members.Directory.NameOf(target)).Bool("moved", moved).
		Msg("leadership given away because this member cannot reach the leader of another group")
	if moved {
		b.Members.CountFailure(b.Main().Self, "link")
	}
	return true
}

// cutOffFromLeader reports whether this member has for a while not heard the leader of r, or not reached it.
func (b *Balancer) cutOffFromLeader(r *replica.Replica) bool {
	patience := escapeAfter * b.ElectionTimeout
	if b.Main().IsLeader() {
		patience = mainEscapeAfter * b.ElectionTimeout
	}
	leader := r.LeaderInfo()
	if leader.ID == 0 || leader.ID == r.Self {
		return leader.ID == 0 && time.Since(leader.Since) > patience
	}
	link := b.Members.Transport.Link(leader.ID)
	return link.Err != nil && time.Since(link.Since) > patience
}

func (b *Balancer) hearsAllLeaders(ctx context.Context, id uint64) bool {
	if b.Members.Transport.Link(id).Err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, max(time.Second, b.ElectionTimeout))
	defer cancel()
	inSync, _, err := b.Members.Transport.Examine(ctx, id)
	return err == nil && inSync
}
