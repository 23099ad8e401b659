package v3kv

import (
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/apierror"
)

// Declined returns the error for a request of which nothing was done, and which another member may take. It is
// the gRPC status Unavailable, and wraps a rejection, by which each API lets its client repeat even a write.
func Declined(cause string, retryAfter time.Duration) error {
	return declined{apierror.New(apierror.Unavailable, cause).Retry(retryAfter)}
}

type declined struct{ rejection *apierror.Error }

func (d declined) Error() string { return d.rejection.Cause }

func (d declined) Unwrap() error { return d.rejection }

// GRPCStatus makes the error a gRPC status.
func (d declined) GRPCStatus() *status.Status {
	return status.New(codes.Unavailable, d.rejection.Cause)
}
