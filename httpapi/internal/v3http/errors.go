package v3http

import (
	"errors"
	"net/http"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/refusal"
)

// statusCanceled is nginx's status for a request whose client has left.
const statusCanceled = 499

// statuses has the HTTP status for each code of gRPC, as etcd 3.7 gives it. Any other code is 500.
var statuses = map[codes.Code]int{
	codes.Canceled:           statusCanceled,
	codes.InvalidArgument:    http.StatusBadRequest,
	codes.DeadlineExceeded:   http.StatusGatewayTimeout,
	codes.NotFound:           http.StatusNotFound,
	codes.AlreadyExists:      http.StatusConflict,
	codes.PermissionDenied:   http.StatusForbidden,
	codes.ResourceExhausted:  http.StatusTooManyRequests,
	codes.FailedPrecondition: http.StatusBadRequest,
	codes.Aborted:            http.StatusConflict,
	codes.OutOfRange:         http.StatusBadRequest,
	codes.Unimplemented:      http.StatusNotImplemented,
	codes.Unavailable:        http.StatusServiceUnavailable,
	codes.Unauthenticated:    http.StatusUnauthorized,
}

// ErrorOf returns what the client is told of a gRPC status, a *reply.V3Error or a context's error.
func ErrorOf(err error) *reply.V3Error {
	if e, ok := errors.AsType[*reply.V3Error](err); ok {
		return e
	}
	if errors.Is(err, budget.ErrExhausted) {
		return reply.V3(refusal.New(refusal.Unavailable, err.Error()).Retry(reply.MemoryRetry))
	}
	s, ok := status.FromError(err)
	if !ok {
		s = status.FromContextError(err)
	}
	e := &reply.V3Error{Status: statuses[s.Code()], Code: int(s.Code()), Text: s.Message()}
	if e.Status == 0 {
		e.Status = http.StatusInternalServerError
	}
	return e
}

// Invalid returns the error for a request that is wrong.
func Invalid(format string, args ...any) error {
	return status.Errorf(codes.InvalidArgument, format, args...)
}
