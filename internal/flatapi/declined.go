package flatapi

import (
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/refusal"
)

// Declined returns the error for a request of which nothing was done, and which another member may take. It is
// the gRPC status Unavailable, and wraps a refusal, by which each API lets its client repeat even a write.
func Declined(cause string, retryAfter time.Duration) error {
	return declined{refusal.New(refusal.Unavailable, cause).Retry(retryAfter)}
}

type declined struct{ refusal *refusal.Error }

func (d declined) Error() string { return d.refusal.Cause }

func (d declined) Unwrap() error { return d.refusal }

// GRPCStatus makes the error a gRPC status.
func (d declined) GRPCStatus() *status.Status { return status.New(codes.Unavailable, d.refusal.Cause) }
