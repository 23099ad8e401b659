package harness

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	// StartTimeout bounds every wait for a member or a cluster to start serving.
	StartTimeout = 60 * time.Second
	// HealTimeout is how soon every key group must accept writes after all faults are healed.
	HealTimeout = 10 * time.Second
	// ConvergeTimeout is how soon replicas and member lists must reach the same state, and a lagging watcher its next event.
	ConvergeTimeout = 30 * time.Second
	// adminTimeout bounds a request to the members API. It exceeds the server's own timeout.
	adminTimeout = 15 * time.Second
)

// Sleep waits for d. It returns the error of ctx if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	ctxtime.Sleep(ctx, d)
	return ctx.Err()
}

// Allow returns a time limit with the slack of the run.
func (r *Run) Allow(limit time.Duration) time.Duration { return limit + r.Config.Slack }

// Retry calls try until it succeeds, and returns its last error if limit and the slack pass first.
func (r *Run) Retry(ctx context.Context, limit time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, r.Allow(limit))
	defer cancel()
	for {
		if err := try(ctx); err == nil || Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// Between returns a random duration in [low, high).
func Between(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)))
}
