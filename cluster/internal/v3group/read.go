package v3group

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
)

// beforeRange checks a range, and waits for the store unless the range is serializable.
func (s *Group) beforeRange(ctx context.Context, r *pb.RangeRequest) error {
	if err := flat.CheckRange(r); err != nil || r.Serializable {
		return err
	}
	return s.linearize(ctx)
}

// Range implements v3kv.Keys.
func (s *Group) Range(ctx context.Context, r *pb.RangeRequest, reserve v3kv.Reserve) (*pb.RangeResponse, error) {
	if err := s.beforeRange(ctx, r); err != nil {
		return nil, err
	}
	resp, err := s.Store.Range(ctx, r, reserve)
	if err != nil {
		return nil, memberError(err)
	}
	s.fillHeader(resp.Header)
	return resp, nil
}

// RangeStream implements v3kv.Keys.
func (s *Group) RangeStream(ctx context.Context, r *pb.RangeRequest, send func(*pb.RangeResponse) error) error {
	if err := s.beforeRange(ctx, r); err != nil {
		return err
	}
	return memberError(s.Store.RangeStream(ctx, r, func(chunk *pb.RangeResponse) error {
		if chunk.Header != nil {
			s.fillHeader(chunk.Header)
		}
		return send(chunk)
	}))
}

// RangeInParts implements v3kv.Keys.
func (s *Group) RangeInParts(ctx context.Context, r *pb.RangeRequest, w v3kv.RangeWriter) error {
	if err := s.beforeRange(ctx, r); err != nil {
		return err
	}
	reading, stop := s.cfg.WatchReader(ctx)
	defer stop()
	err := s.Store.RangeInParts(ctx, r, func(rest *pb.RangeResponse, kvBytes int) error {
		s.fillHeader(rest.Header)
		return w.Begin(rest, kvBytes)
	}, func(kvs []*mvccpb.KeyValue) error {
		if reading.Err() != nil && ctx.Err() == nil {
			return status.Error(codes.ResourceExhausted, context.Cause(reading).Error())
		}
		return w.Keys(kvs)
	})
	return memberError(err)
}

// Walk implements v3kv.Keys.
func (s *Group) Walk(ctx context.Context, r *pb.RangeRequest, visit func(v3kv.Cursor) bool) (int64, error) {
	if err := s.beforeRange(ctx, r); err != nil {
		return 0, err
	}
	revision, err := s.Store.Walk(r, func(c *flat.Cursor) bool { return ctx.Err() == nil && visit(c) })
	return revision, cmp.Or(memberError(err), ctx.Err())
}

// readTxn serves a transaction of ranges alone, which needs no log entry.
func (s *Group) readTxn(ctx context.Context, r *pb.TxnRequest, serializable bool, reserve v3kv.Reserve) (*pb.TxnResponse, error) {
	err := flat.CheckTxn(r, s.maxTxnOps())
	if err == nil && !serializable {
		err = s.linearize(ctx)
	}
	if err != nil {
		return nil, err
	}
	resp, err := s.Store.ReadTxn(ctx, r, reserve)
	if err != nil {
		return nil, memberError(err)
	}
	s.fillHeader(resp.Header)
	return resp, nil
}
