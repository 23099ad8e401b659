package leadership

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/leadrank"
	"github.com/witan-kv/witan/internal/util/beat"
)

// Times of the Balancer, in election timeouts.
const (
	balanceEvery = 2
	// minUptime is how long a member must have been alive before it is made a leader. A member
	// that has just started is behind, and a transfer to it would only delay writes.
	minUptime = 10
	// retryAfter is the pause after a failed transfer, because each attempt holds up all writes.
	retryAfter = 10
)

// transferSyncs is for how many of the leader's own syncs a transfer can wait. That time is not the target's fault.
const transferSyncs = 6

// Balancer keeps the leaders on the voters of the highest rank, and spreads them evenly among those. The groups
// that are not spread stay together (together.go). Each member runs a Balancer, which only gives groups away.
// All exported fields are required.
type Balancer struct {
	Main            func() *replica.Replica   // see Mover
	Groups          func() []*replica.Replica // all groups
	Spread          func() []*replica.Replica // the groups that are spread
	Members         *membership.Manager
	Ranks           *leadrank.Table
	ElectionTimeout time.Duration
	Log             zerolog.Logger

	failed       time.Time          // when a transfer last failed
	failedTarget uint64             // of that transfer, until a transfer succeeds
	saved        membership.LogEnds // this member's, one round ago
	held         bool               // as last logged
}

// Run balances until ctx ends.
func (b *Balancer) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(balanceEvery * b.ElectionTimeout):
			if !b.escape(ctx) && !b.onHold() && !b.pausing() && !b.stepAside(ctx) && !b.gather(ctx) {
				b.spread(ctx)
			}
			b.saved = membership.LogEndsOf(b.Groups()...)
		}
	}
}

func (b *Balancer) pausing() bool { return time.Since(b.failed) < retryAfter*b.ElectionTimeout }

// onHold reports whether an operator has chosen this member, which then gives nothing away. It logs changes.
func (b *Balancer) onHold() bool {
	main := b.Main()
	held := b.Ranks.Held(main.Self, main.Term())
	if held && !b.held {
		b.Log.Info().Stringer("atMost", holdTime).Msg("this member keeps its leadership, because move-leader has chosen it")
	} else if !held && b.held {
		b.Log.Info().Msg("the choice of move-leader has ended; the leadership may move by itself again")
	}
	b.held = held
	return held
}

// stepAside transfers all groups to a voter of a higher rank, and reports whether it has tried. A leader with a
// fast disk and the highest priority sends nothing.
func (b *Balancer) stepAside(ctx context.Context) bool {
	led := ledOf(b.Groups())
	if len(led) == 0 {
		return false
	}
	peers, own := b.Members.Directory.OtherVoterIDs(), leadrank.Rank{Priority: b.Ranks.Priority()}
	preferred := func(id uint64) bool { return b.settled(id) && b.Members.RankOf(id).Priority > own.Priority }
	if !b.Ranks.MayBeSlow() && !slices.ContainsFunc(peers, preferred) {
		return false
	}
	b.refreshRanks(ctx)
	faster, evidence := b.Ranks.Faster(peers)
	if own.Slow = faster != nil; own.Slow {
		peers = faster
	}
	peers = slices.DeleteFunc(peers, func(id uint64) bool { return !b.settled(id) || !b.Members.RankOf(id).Above(own) })
	if !own.Slow {
		peers = b.wellConnected(ctx, peers)
	}
	target, ready := b.successor(ctx, peers, led...)
	if !ready || b.onHold() { // a hold may have begun meanwhile
		return false
	}
	if own.Slow {
		b.Ranks.Demote(evidence) // first, so that no balancer hands a group back
	}
	moved, to := b.give(ctx, target, led...), b.Members.Directory.NameOf(target)
	if own.Slow {
		b.Log.Warn().Str("to", to).Bool("moved", moved).Stringer("sync", evidence.Own.Round(time.Millisecond)).
			Stringer("peerSync", evidence.Peers.Round(time.Microsecond)).Msg("leadership given away because this member's disk is slow")
	} else {
		b.Log.Info().Str("to", to).Bool("moved", moved).Msg("leadership given away to a member with a higher --leader-priority")
	}
	return true
}

// successor is membership.Manager.Successor among the candidates that keep up in all groups, whoever leads those. A
// member that is behind may be waiting for a snapshot, which would fill its link while it leads.
func (b *Balancer) successor(ctx context.Context, candidates []uint64, groups ...*replica.Replica) (member uint64, ready bool) {
	polling, cancel := context.WithTimeout(ctx, b.ElectionTimeout)
	defer cancel()
	for id, ends := range membership.Poll(polling, b.Members, slices.Clone(candidates), membership.LogEndsSubject, b.saved) {
		for shard, end := range ends {
			if end < b.saved[shard] {
				candidates = slices.DeleteFunc(candidates, func(other uint64) bool { return other == id })
			}
		}
	}
	return b.Members.Successor(ctx, candidates, groups...)
}

// give transfers groups, and reports whether all have moved.
func (b *Balancer) give(ctx context.Context, target uint64, groups ...*replica.Replica) bool {
	attempt, cancel := context.WithTimeout(ctx, balanceEvery*b.ElectionTimeout+transferSyncs*b.Ranks.RecentSync())
	defer cancel()
	err := transferAll(attempt, groups, target)
	if errors.Is(err, context.DeadlineExceeded) {
		b.failed, b.failedTarget = time.Now(), target
		b.Members.CountFailure(target, "transfer")
	} else if err == nil {
		b.failedTarget = 0
	}
	return err == nil
}

// settled reports whether a member has been alive for minUptime, and does not wait after failures.
func (b *Balancer) settled(id uint64) bool {
	since, alive := b.Members.Transport.Alive(id)
	return alive && time.Since(since) >= minUptime*b.ElectionTimeout && !b.Members.RankOf(id).Failing
}

// refreshRanks gets a new report from each voter.
func (b *Balancer) refreshRanks(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, balanceEvery*b.ElectionTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, id := range b.Members.Directory.OtherVoterIDs() {
		if _, alive := b.Members.Transport.Alive(id); alive {
			wg.Go(func() { _ = b.Members.Transport.Check(ctx, id) }) // a silent member's sync times expire
		}
	}
	wg.Wait()
}

// spread transfers the last group that this member leads to a member that leads at least two fewer, and whose
// rank is not lower.
func (b *Balancer) spread(ctx context.Context) {
	led := make(map[uint64]int) // number of groups, by leader
	var r *replica.Replica
	for _, g := range b.Spread() {
		leader, _, _ := g.Leader()
		led[leader]++
		if leader == g.Self {
			r = g
		}
	}
	if r == nil {
		return
	}
	candidates := slices.DeleteFunc(r.Voters(), func(id uint64) bool {
		return led[r.Self] < led[id]+2 || !b.settled(id) || b.Members.RankOf(id).Priority < b.Ranks.Priority()
	})
	if target, ready := b.successor(ctx, b.wellConnected(ctx, candidates), r); ready && !b.Members.RankOf(target).Slow && !b.onHold() {
		moved := b.give(ctx, target, r)
		b.Log.Info().Any("group", r.Label()).Str("to", b.Members.Directory.NameOf(target)).Bool("moved", moved).
			Msg("leadership given away to spread the load")
	}
}
