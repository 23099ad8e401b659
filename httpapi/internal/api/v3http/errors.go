package v3http

import (
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// ErrorOf returns what the client is told of a gRPC status, a rejection, a *reply.V3Error or a context's error.
func ErrorOf(err error) *reply.V3Error {
	if e, ok := errors.AsType[*reply.V3Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*apierror.Error](err); ok {
		return reply.V3(e)
	}
	if errors.Is(err, budget.ErrExhausted) {
		return reply.V3(apierror.New(apierror.Unavailable, err.Error()).Retry(reply.MemoryRetry))
	}
	s, ok := status.FromError(err)
	if !ok {
		s = status.FromContextError(err)
	}
	return &reply.V3Error{Status: reply.HTTPStatusOf(s.Code()), Code: int(s.Code()), Text: s.Message()}
}

// Invalid returns the error for a request that is wrong.
func Invalid(format string, args ...any) error {
	return status.Errorf(codes.InvalidArgument, format, args...)
}
