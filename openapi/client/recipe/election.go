package recipe

import (
	"context"
	"iter"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

// Election chooses one leader among candidates. It is a [Lock] whose holder
// others can look up. A leader that is paused for longer than TTL is replaced
// before it knows; see [Lease.Token].
type Election struct {
	Client *client.Client
	Dir    string
	TTL    time.Duration // how long it takes to replace a dead leader
}

// Leader is the winner of an election. The zero value means that there is none.
type Leader struct {
	Value string `json:"value"`
	Token uint64 `json:"token"`
}

// Campaign waits until the caller leads, with a value such as its address.
// Releasing the lease resigns.
func (e Election) Campaign(ctx context.Context, value string) (*Lease, error) {
	return Lock{Client: e.Client, Dir: e.Dir, TTL: e.TTL, Value: value}.Acquire(ctx)
}

// Leader returns the current leader.
func (e Election) Leader(ctx context.Context) (Leader, error) {
	l, err := e.read(ctx)
	return leaderOf(l), err
}

// Observe yields the current leader and then each change, until an error. It
// never goes back to an earlier leader, but may skip one that led only briefly.
func (e Election) Observe(ctx context.Context) iter.Seq2[Leader, error] {
	await := func(ctx context.Context, l coord.Leadership) error {
		return storeOf(e.Client, e.Dir).AwaitLeader(ctx, e.Dir, l, coord.Forever)
	}
	return followReads(ctx, e.read, await, leaderOf, func(a, b Leader) bool { return a == b })
}

func (e Election) read(ctx context.Context) (coord.Leadership, error) {
	return storeOf(e.Client, e.Dir).Leadership(ctx, e.Dir, false)
}

func leaderOf(l coord.Leadership) Leader {
	return Leader{Value: l.Leader.Value, Token: l.Leader.Created}
}
