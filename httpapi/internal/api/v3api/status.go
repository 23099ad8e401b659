package v3api

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store/v3kv"
)

// statuses has the errors of a member as etcd's clients know them. The code decides what the Go client does:
// on Unavailable it repeats a read and reopens a watch, and on most others it gives up
// (docs/internals/v3-contract.md §5). So whatever passes by itself is Unavailable.
var statuses = []struct {
	cause, status error
	logged        bool // an operator should hear of it
}{
	{cluster.ErrTimeoutLeader, rpctypes.ErrGRPCTimeoutDueToLeaderFail, true},
	{cluster.ErrTimeout, rpctypes.ErrGRPCTimeout, true},
	{cluster.ErrStopped, rpctypes.ErrGRPCStopped, false},
	{cluster.ErrReadOnly, rpctypes.ErrGRPCNoSpace, false},
	{budget.ErrExhausted, v3kv.Declined(budget.ErrExhausted.Error(), reply.MemoryRetry), false}, // after a write it comes as another status
	// The Go client takes these two for the end of its own context.
	{context.Canceled, status.Error(codes.Canceled, context.Canceled.Error()), false},
	{context.DeadlineExceeded, status.Error(codes.DeadlineExceeded, context.DeadlineExceeded.Error()), false},
}

// statusOf returns the gRPC status for the error of a method, and logs it if no client caused it.
func (s *Services) statusOf(ctx context.Context, method string, err error) error {
	if errors.Is(err, context.Canceled) && s.config.Closing.Err() != nil {
		return rpctypes.ErrGRPCStopped
	}
	if known, ok := errors.AsType[statusError](err); ok {
		return known // without what was wrapped around it: clients match the text
	}
	if e, ok := errors.AsType[*apierror.Error](err); ok {
		return reply.Status(e)
	}
	for _, row := range statuses {
		if errors.Is(err, row.cause) {
			if row.logged {
				s.logFailure(ctx, method, err)
			}
			return row.status
		}
	}
	s.logFailure(ctx, method, err)
	return status.Error(codes.Internal, err.Error())
}

// statusError is an error that is a gRPC status.
type statusError interface {
	error
	GRPCStatus() *status.Status
}

func (s *Services) logFailure(ctx context.Context, method string, err error) {
	if s.config.Failures != nil {
		s.config.Failures.Log("POST", method, clientOf(ctx), err)
	}
}

// clientOf returns the address of the caller for the log, or "".
func clientOf(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		return p.Addr.String()
	}
	return ""
}
