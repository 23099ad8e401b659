package leadership

import (
	"context"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/beat"
)

// Times of the Balancer, in election timeouts.
const (
	balanceEvery = 2
	// minUptime is how long a member must have been alive before it is made a leader. A member
	// that has just started is behind, and a transfer to it would only delay writes.
	minUptime = 10
)

// Balancer spreads the leaders of the given groups evenly. Each member runs one, and gives one group
// away when it leads at least two more than another member. All fields are required.
type Balancer struct {
	Groups          func() []*replica.Replica
	Members         *membership.State
	Directory       *membership.Directory
	Transport       *peer.Transport
	Dialer          peer.Dialer
	ElectionTimeout time.Duration
	Log             zerolog.Logger
}

// Run balances until ctx ends.
func (b *Balancer) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(balanceEvery * b.ElectionTimeout):
			b.balance(ctx)
		}
	}
}

// balance transfers at most one group: the last that this member leads.
func (b *Balancer) balance(ctx context.Context) {
	led := make(map[uint64]int) // number of groups, by leader
	var r *replica.Replica
	for _, g := range b.Groups() {
		leader, _, _ := g.Leader()
		led[leader]++
		if leader == g.Self {
			r = g
		}
	}
	if r == nil {
		return
	}
	for _, target := range r.Voters() {
		if led[r.Self] >= led[target]+2 && b.canLead(ctx, target) && b.keepsUp(ctx, r, target) {
			moved := r.TransferLeader(target, b.ElectionTimeout)
			b.Log.Info().Any("group", r.Label()).Str("to", b.Directory.NameOf(target)).Bool("moved", moved).
				Msg("leadership given away to spread the load")
			return
		}
	}
}

// canLead reports whether a member has been alive for minUptime, accepts a connection now, and has not
// given its groups away on request.
// The probe is needed because a stopped member counts as alive for five more seconds, and a leader
// drops proposals while it tries to transfer.
func (b *Balancer) canLead(ctx context.Context, member uint64) bool {
	since, alive := b.Transport.Alive(member)
	if !alive || time.Since(since) < minUptime*b.ElectionTimeout {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, balanceEvery*b.ElectionTimeout)
	defer cancel()
	record, _ := b.Members.Record(member)
	return !record.Leaving && b.Transport.Probe(ctx, member) == nil && !slices.ContainsFunc(b.Directory.Addresses(member), func(u string) bool {
		d, err := b.Dialer.Describe(ctx, u)
		return err == nil && d.Resting
	})
}

// keepsUp reports whether a member has all that is committed now, a tick later. A transfer would wait for it.
func (b *Balancer) keepsUp(ctx context.Context, r *replica.Replica, member uint64) bool {
	position, ok := r.Host.Position(r.Shard)
	select {
	case <-time.After(r.Tick):
		return ok && b.Transport.Acknowledged(member, r.Shard) >= position.Commit
	case <-ctx.Done():
		return false
	}
}
