package reply

import (
	"net/http"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/apierror"
)

// statusClientGone is what nginx and etcd's JSON API use for a request that its client has given up.
const statusClientGone = 499

// Status returns e as a gRPC status.
func Status(e *apierror.Error) error { return status.Error(codes.Code(shapes[e.Kind].grpc), e.Cause) }

// HTTPStatusOf returns the HTTP status that stands for a gRPC code (docs/internals/v3-contract.md §5).
func HTTPStatusOf(code codes.Code) int {
	switch code {
	case codes.OK:
		return http.StatusOK
	case codes.Canceled:
		return statusClientGone
	case codes.InvalidArgument, codes.FailedPrecondition, codes.OutOfRange:
		return http.StatusBadRequest
	case codes.DeadlineExceeded:
		return http.StatusGatewayTimeout
	case codes.NotFound:
		return http.StatusNotFound
	case codes.AlreadyExists, codes.Aborted:
		return http.StatusConflict
	case codes.PermissionDenied:
		return http.StatusForbidden
	case codes.Unauthenticated:
		return http.StatusUnauthorized
	case codes.ResourceExhausted:
		return http.StatusTooManyRequests
	case codes.Unimplemented:
		return http.StatusNotImplemented
	case codes.Unavailable:
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

// Discard stands for the response of a gRPC call where code for HTTP sets headers. Nothing else of it may be used.
type Discard struct{ http.ResponseWriter }

// Header implements http.ResponseWriter.
func (Discard) Header() http.Header { return http.Header{} }
