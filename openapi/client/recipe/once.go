package recipe

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/util/hedge"
	"github.com/witan-kv/witan/openapi/client"
)

// maxHedgedBytes limits the pushes that are sent again while the first attempt is still running. A larger one may just
// be slow, and a second copy would take half of its bandwidth.
const maxHedgedBytes = 16 << 10

// newOnce names the idempotency record of one call.
func newOnce() coord.Once { return coord.Once{Name: rand.Text(), Fingerprint: "client"} }

// rejectsRecord reports whether a write may succeed without an idempotency record: the server is etcd, which has no
// batches, or the user may not write the record, or the value is too large for a batch.
func rejectsRecord(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && (e.Status == http.StatusNotFound && e.Code == 0 || e.Status == http.StatusUnauthorized ||
		e.Status == http.StatusForbidden || e.Status == http.StatusRequestEntityTooLarge)
}

// PushOnce is like [Queue.PushBatch], but if a response is lost, it retries for up to five minutes without adding the
// jobs twice. For that it stores an idempotency record under Dir/_requests, which expires after ten minutes.
// If the server or the user's permissions do not allow the record, it behaves like PushBatch.
func (q Queue) PushOnce(ctx context.Context, values []string, delay time.Duration) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, coord.RecordTTL/2)
	defer cancel()
	once := newOnce()
	var uncertain atomic.Bool // some attempt may have added the jobs
	attempt := func(ctx context.Context, _ func()) ([]string, error) {
		ids, err := q.push(ctx, once, values, delay)
		if err == nil || errors.Is(err, client.ErrOutcomeUnknown) {
			uncertain.Store(true)
		}
		return ids, err
	}
	size := 0
	for _, value := range values {
		size += len(value)
	}
	push := func() ([]string, error) {
		if size > maxHedgedBytes {
			return attempt(ctx, nil)
		}
		return hedge.Do(ctx, attempt, nil)
	}
	ids, err := push()
	switch {
	case err == nil:
	case uncertain.Load():
		if ctx.Err() == nil {
			ids, err = retry(ctx, push)
		}
		if err != nil && !errors.Is(err, client.ErrOutcomeUnknown) {
			err = fmt.Errorf("%w: %w", client.ErrOutcomeUnknown, err)
		}
	case rejectsRecord(err):
		return q.PushBatch(ctx, values, delay)
	}
	return ids, err
}
