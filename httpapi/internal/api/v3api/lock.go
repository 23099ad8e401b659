package v3api

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/store/v3kv"
)

var errSessionExpired = status.Error(codes.Unknown, "mutex: session is expired")

// lockService is etcd's service Lock.
type lockService struct {
	v3lockpb.UnsafeLockServer
	*Services
}

func (s lockService) Lock(ctx context.Context, r *v3lockpb.LockRequest) (*v3lockpb.LockResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	p, header, err := newQueue(space, r.Name).acquire(ctx, r.Lease, nil, false)
	if errors.Is(err, errPlaceLost) {
		return nil, errSessionExpired
	} else if err != nil {
		return nil, queueError(err)
	}
	return &v3lockpb.LockResponse{Header: header, Key: p.key}, nil
}

func (s lockService) Unlock(ctx context.Context, r *v3lockpb.UnlockRequest) (*v3lockpb.UnlockResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	header, err := queue{space: space}.leave(ctx, r.Key, func(*mvccpb.KeyValue) bool { return true })
	if err != nil {
		return nil, queueError(err)
	}
	return &v3lockpb.UnlockResponse{Header: header}, nil
}

// queueError returns err as Lock and Election report it. In etcd, all their errors have the code
// Unknown. Here those that pass keep Unavailable, on which clients try again.
func queueError(err error) error {
	switch {
	case errors.Is(err, errPlaceLost):
		return errNotElected
	case errors.Is(err, v3kv.ErrWatchEnded):
		return rpctypes.ErrGRPCStopped
	}
	switch s := status.Convert(err); s.Code() {
	case codes.InvalidArgument, codes.NotFound, codes.ResourceExhausted:
		return status.Error(codes.Unknown, s.Message())
	default:
		return err
	}
}
