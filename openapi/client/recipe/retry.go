package recipe

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

const (
	minBackoff = 25 * time.Millisecond
	maxBackoff = 500 * time.Millisecond
)

// retry calls f until it ends with no temporary failure, or ctx ends. It must
// be harmless to call f again after a write with an unknown outcome.
func retry[T any](ctx context.Context, f func() (T, error)) (T, error) {
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		result, err := f()
		if !client.IsTemporary(err) {
			return result, err
		}
		if !sleep(ctx, backoff) {
			return result, fmt.Errorf("%w; last failure: %w", ctx.Err(), err)
		}
	}
}

// The bounds of a yield.
const (
	minYield = 4 * time.Millisecond
	maxYield = 250 * time.Millisecond
)

// contention spreads the attempts of processes that compete. The zero value is ready.
type contention struct{ longest time.Duration }

// yield pauses after a futile attempt, for a random time whose bound doubles with each call. The
// more competitors there are, the more often one loses and the rarer it tries. So their attempts
// together hardly grow with their number.
func (c *contention) yield(ctx context.Context) {
	c.longest = min(max(2*c.longest, minYield), maxYield)
	sleep(ctx, rand.N(c.longest)) //nolint:gosec // jitter
}

// sleep waits for d and reports whether ctx lasted that long.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// isGone reports whether err says that a key is missing or is somebody else's.
func isGone(err error) bool {
	return errors.Is(err, client.ErrKeyNotFound) || errors.Is(err, client.ErrCompareFailed)
}
