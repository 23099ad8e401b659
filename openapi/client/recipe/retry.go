package recipe

import (
	"context"
	"errors"
	"fmt"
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
