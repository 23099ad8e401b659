package leadership

import (
	"context"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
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
	Members         *membership.Manager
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
	candidates := slices.DeleteFunc(r.Voters(), func(id uint64) bool {
		since, _ := b.Members.Transport.Alive(id)
		return led[r.Self] < led[id]+2 || time.Since(since) < minUptime*b.ElectionTimeout
	})
	if target, ready := b.Members.Successor(ctx, candidates, r); ready {
		moved := r.TransferLeader(target, b.ElectionTimeout)
		b.Log.Info().Any("group", r.Label()).Str("to", b.Members.Directory.NameOf(target)).Bool("moved", moved).
			Msg("leadership given away to spread the load")
	}
}
