package discovery

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	firstPause = 2 * time.Second
	// longestPause limits the pause; the number of attempts is unlimited. So members continue soon
	// after the network is repaired, without a restart. etcd goes up to 256 s.
	longestPause = 32 * time.Second
)

// backoff pauses between attempts, each time twice as long.
type backoff struct {
	log   zerolog.Logger
	first time.Duration // the pause after the first failure
	next  time.Duration // 0 = first
}

// wait logs a failed attempt and sleeps until the next one. It returns an error if ctx ends.
func (b *backoff) wait(ctx context.Context, failure error) error {
	if b.next == 0 {
		b.next = b.first
	}
	b.log.Warn().Err(failure).Stringer("pause", b.next).Msg("discovery failed and will try again")
	if !ctxtime.Sleep(ctx, b.next) {
		return context.Cause(ctx)
	}
	b.next = min(2*b.next, longestPause)
	return nil
}

// reset goes back to the shortest pause, after a successful attempt.
func (b *backoff) reset() { b.next = 0 }
