package coord

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// The bounds of the pause before a client repeats a call.
const (
	minBackoff = 25 * time.Millisecond
	MaxBackoff = 500 * time.Millisecond
)

// Retry calls f until it ends with no temporary failure, or ctx ends. It must be harmless to call f
// again after a write with an unknown outcome. In a member it calls f once.
func Retry[T any](ctx context.Context, s Store, f func() (T, error)) (T, error) {
	for backoff := minBackoff; ; backoff = min(2*backoff, MaxBackoff) {
		result, err := f()
		if s.inMember() || !s.cause(err).Temporary {
			return result, err
		}
		if !ctxtime.Sleep(ctx, backoff) {
			return result, fmt.Errorf("%w; last failure: %w", ctx.Err(), err)
		}
	}
}

// The bounds of a yield.
const (
	minYield = 4 * time.Millisecond
	MaxYield = 250 * time.Millisecond
)

// contention spreads the attempts of clients that compete. The zero value is ready.
type contention struct{ longest time.Duration }

// yield pauses after a futile attempt, for a random time whose bound doubles with each call. The
// more competitors there are, the more often one loses and the rarer it tries. So their attempts
// together hardly grow with their number. A member does not pause: its requests take turns.
func (c *contention) yield(ctx context.Context, s Store) {
	if !s.inMember() {
		c.longest = min(max(2*c.longest, minYield), MaxYield)
		ctxtime.Sleep(ctx, rand.N(c.longest)) //nolint:gosec // jitter
	}
}
