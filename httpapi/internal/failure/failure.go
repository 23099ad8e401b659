// Package failure turns the errors of a member into what its clients are told.
package failure

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/refusal"
	"github.com/witan-kv/witan/internal/v2code"
	"github.com/witan-kv/witan/store"
)

const (
	// maxLogged is the most failed requests that are logged per logPeriod. Without a quorum all
	// writes fail, and the log must not fill the disk.
	maxLogged = 10
	logPeriod = 10 * time.Second
)

// Reporter explains errors to clients, and logs those that clients did not cause. It is safe for
// concurrent use.
type Reporter struct{ log zerolog.Logger }

// NewReporter returns a Reporter that writes to log.
func NewReporter(log zerolog.Logger) *Reporter {
	return &Reporter{log.Sample(&zerolog.BurstSampler{Burst: maxLogged, Period: logPeriod})}
}

// Refusal returns the refusal for an error that is not particular to one API.
func (f *Reporter) Refusal(r *http.Request, err error) *refusal.Error {
	if e, ok := errors.AsType[*refusal.Error](err); ok {
		return e
	}
	switch {
	case errors.Is(err, cluster.ErrIndexNotReached):
		return refusal.New(refusal.Timeout, err.Error())
	case errors.Is(err, budget.ErrExhausted):
		return refusal.New(refusal.Unavailable, budget.ErrExhausted.Error()).Retry(reply.MemoryRetry)
	case errors.Is(err, cluster.ErrReadOnly):
		return refusal.New(refusal.Unavailable, cluster.ErrReadOnly.Error()).Retry(reply.MemoryRetry)
	case errors.Is(err, context.Canceled): // the client is gone
	default:
		f.Log(r.Method, r.URL.Path, r.RemoteAddr, err)
	}
	return refusal.New(refusal.Internal, Cause(err))
}

// Log logs a failure that the client did not cause.
func (f *Reporter) Log(method, path, client string, err error) {
	f.log.Warn().Err(err).Str("method", method).Str("path", path).Str("client", client).Msg("a request failed")
}

// V2 returns any error as one of the v2 API.
func (f *Reporter) V2(r *http.Request, err error) *reply.V2Error {
	if e, ok := errors.AsType[*store.Error](err); ok {
		return FromStore(e)
	}
	if e, ok := errors.AsType[*reply.V2Error](err); ok {
		return e
	}
	if errors.Is(err, cluster.ErrIndexTooHigh) {
		return reply.NewV2Error(v2code.IndexNaN, cluster.ErrIndexTooHigh.Error())
	}
	return reply.V2(f.Refusal(r, err))
}

// FromStore returns what the tree has refused as an error of the v2 API.
func FromStore(e *store.Error) *reply.V2Error {
	shown := reply.NewV2Error(v2code.Code(e.Code), e.Cause)
	shown.Index, shown.InBatch, shown.Op = e.Index, e.InBatch, e.Op
	return shown
}

// Cause returns the message for a cluster error. Clients match etcd's messages, so the context
// that was added for the log is removed from those.
func Cause(err error) string {
	for _, known := range []error{cluster.ErrTimeoutLeader, cluster.ErrTimeout, cluster.ErrStopped} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	return err.Error()
}
