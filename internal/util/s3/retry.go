package s3

import (
	"context"
	"crypto/tls"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// retryTimeout is how long a listing or a download is repeated without getting a byte.
	retryTimeout = time.Minute
	// retryPause separates two attempts that bring nothing.
	retryPause = time.Second
)

// retrier is shared by the requests of one command, so that an outage is reported and waited for once.
type retrier struct {
	warn func(string)

	mu     sync.Mutex
	warned time.Time
	gaveUp bool // and no request has succeeded since
}

type retrierKey struct{}

// WithRetries returns a context in which listings and downloads outlast a minute's outage. It is for commands; a member
// has its own schedule. warn is called from any goroutine. If ctx has retries already, it is returned.
func WithRetries(ctx context.Context, warn func(string)) context.Context {
	if ctx.Value(retrierKey{}) != nil {
		return ctx
	}
	return context.WithValue(ctx, retrierKey{}, &retrier{warn: warn})
}

// retry calls attempt, and repeats it if ctx is from WithRetries.
func (l *Location) retry(ctx context.Context, attempt func() error) error {
	r, _ := ctx.Value(retrierKey{}).(*retrier)
	for start := time.Now(); ; {
		err := attempt()
		if r == nil || ctx.Err() != nil || !r.shouldRepeat(l, err, start) {
			return err
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (r *retrier) shouldRepeat(l *Location, err error, start time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case !isTransient(err):
		r.gaveUp = false
		return false
	case r.gaveUp || time.Since(start) >= retryTimeout:
		r.gaveUp = true
		return false
	case time.Since(r.warned) >= retryTimeout:
		r.warned = time.Now()
		r.warn(fmt.Sprintf("trying again for a minute, because %s fails: %v", l.client.EndpointURL(), err))
	}
	return true
}

// isTransient reports whether err is a failure of the store or the network. Wrong settings fail at once.
func isTransient(err error) bool {
	if status := minio.ToErrorResponse(err).StatusCode; status != 0 {
		return status >= http.StatusBadRequest && !isPermanent(err)
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound ||
		errors.As(err, new(*tls.CertificateVerificationError)) || errors.Is(err, http.ErrSchemeMismatch) {
		return false
	}
	return errors.As(err, new(net.Error)) || errors.As(err, new(noProgressError)) ||
		errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(*xml.SyntaxError)) // a listing was cut off
}
