package reply

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

const (
	// maxLogged is the most failed requests that are logged per logPeriod. Without a quorum all
	// writes fail, and the log must not fill the disk.
	maxLogged = 10
	logPeriod = 10 * time.Second
)

// Reporter gives any error a shape, and logs those that clients did not cause. It is safe for concurrent use.
type Reporter struct {
	log      zerolog.Logger
	classify func(error) error
}

// NewReporter returns a Reporter that writes to log. classify turns the errors of the cluster and the
// store into an *apierror.Error or a *V2Error, and returns all others as they are.
func NewReporter(log zerolog.Logger, classify func(error) error) *Reporter {
	return &Reporter{log.Sample(&zerolog.BurstSampler{Burst: maxLogged, Period: logPeriod}), classify}
}

// Rejection returns the rejection for an error that is not particular to one API.
func (f *Reporter) Rejection(r *http.Request, err error) *apierror.Error {
	if e, ok := errors.AsType[*apierror.Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*apierror.Error](f.classify(err)); ok && e.Kind != apierror.Internal {
		return e
	}
	if !errors.Is(err, context.Canceled) { // else the client is gone
		f.Log(r.Method, r.URL.Path, r.RemoteAddr, err)
	}
	if route.Of(r).Declines && route.OnlyReads(r) {
		return apierror.New(apierror.Unavailable, f.Cause(err)+"; this member may have no quorum, so ask another member").Retry(time.Second)
	}
	return apierror.New(apierror.Internal, f.Cause(err))
}

// V2 returns any error as one of the v2 API.
func (f *Reporter) V2(r *http.Request, err error) *V2Error {
	if e, ok := errors.AsType[*V2Error](f.classify(err)); ok {
		return e
	}
	return V2(f.Rejection(r, err))
}

// Cause returns the text that clients are shown of an internal error.
func (f *Reporter) Cause(err error) string {
	if e, ok := errors.AsType[*apierror.Error](f.classify(err)); ok && e.Kind == apierror.Internal {
		return e.Cause
	}
	return err.Error()
}

// Log logs a failure that the client did not cause.
func (f *Reporter) Log(method, path, client string, err error) {
	f.log.Warn().Err(err).Str("method", method).Str("path", path).Str("client", client).Msg("a request failed")
}
