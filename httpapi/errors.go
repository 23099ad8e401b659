package httpapi

import (
	"errors"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// classify gives the errors of a Backend their kind, or their code in v2; see reply.NewReporter. The
// services of v3 have etcd's own statuses for them.
func classify(err error) error {
	if e, ok := errors.AsType[*store.Error](err); ok {
		shown := reply.NewV2Error(apierror.V2Code(e.Code), e.Cause)
		shown.Index, shown.InBatch, shown.Op = e.Index, e.InBatch, e.Op
		return shown
	}
	switch {
	case errors.Is(err, cluster.ErrIndexTooHigh):
		return reply.NewV2Error(apierror.V2IndexNaN, cluster.ErrIndexTooHigh.Error())
	case errors.Is(err, cluster.ErrIndexNotReached):
		return apierror.New(apierror.Timeout, err.Error())
	}
	// Clients match these texts, so the context that was added for the log is removed.
	for _, full := range []error{budget.ErrExhausted, cluster.ErrReadOnly} {
		if errors.Is(err, full) {
			return apierror.New(apierror.Unavailable, full.Error()).Retry(reply.MemoryRetry)
		}
	}
	for _, failed := range []error{cluster.ErrTimeoutLeader, cluster.ErrTimeout, cluster.ErrStopped} {
		if errors.Is(err, failed) {
			return apierror.New(apierror.Internal, failed.Error())
		}
	}
	return err
}
