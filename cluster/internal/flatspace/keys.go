package flatspace

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/store/flat"
)

// defaultMaxTxnOps is etcd's.
const defaultMaxTxnOps = 128

// beforeRange checks a range, and waits for the store unless the range is serializable.
func (s *Space) beforeRange(ctx context.Context, r *pb.RangeRequest) error {
	if err := flat.CheckRange(r); err != nil || r.Serializable {
		return err
	}
	return s.linearize(ctx)
}

// Range implements flatapi.Keys.
func (s *Space) Range(ctx context.Context, r *pb.RangeRequest, reserve flatapi.Reserve) (*pb.RangeResponse, error) {
	if err := s.beforeRange(ctx, r); err != nil {
		return nil, err
	}
	resp, err := s.Store.RangeContext(ctx, r, reserve)
	if err != nil {
		return nil, memberError(err)
	}
	s.sign(resp.Header)
	return resp, nil
}

// RangeStream implements flatapi.Keys.
func (s *Space) RangeStream(ctx context.Context, r *pb.RangeRequest, send func(*pb.RangeResponse) error) error {
	if err := s.beforeRange(ctx, r); err != nil {
		return err
	}
	return memberError(s.Store.RangeStreamContext(ctx, r, func(chunk *pb.RangeResponse) error {
		if chunk.Header != nil {
			s.sign(chunk.Header)
		}
		return send(chunk)
	}))
}

// RangeInParts implements flatapi.Keys.
func (s *Space) RangeInParts(ctx context.Context, r *pb.RangeRequest, w flatapi.RangeWriter) error {
	if err := s.beforeRange(ctx, r); err != nil {
		return err
	}
	return memberError(s.Store.RangeInPartsContext(ctx, r, func(rest *pb.RangeResponse, kvBytes int) error {
		s.sign(rest.Header)
		return w.Begin(rest, kvBytes)
	}, w.Keys))
}

// Walk implements flatapi.Keys.
func (s *Space) Walk(ctx context.Context, r *pb.RangeRequest, visit func(flatapi.Cursor) bool) (int64, error) {
	if err := s.beforeRange(ctx, r); err != nil {
		return 0, err
	}
	revision, err := s.Store.Walk(r, func(c *flat.Cursor) bool { return ctx.Err() == nil && visit(c) })
	return revision, cmp.Or(memberError(err), ctx.Err())
}

// Put implements flatapi.Keys.
func (s *Space) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	resp, err := s.Store.Put(r, func(cmd flat.Command) (flat.Result, error) { return s.propose(ctx, cmd) })
	if err != nil {
		return nil, memberError(err)
	}
	s.sign(resp.Header)
	return resp, nil
}

// DeleteRange implements flatapi.Keys.
func (s *Space) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest, reserve flatapi.Reserve) (*pb.DeleteRangeResponse, error) {
	resp, err := s.Store.DeleteRange(r, func(cmd flat.Command) (flat.Result, error) { return s.propose(ctx, cmd) }, reserve)
	if err != nil {
		return nil, memberError(err)
	}
	s.sign(resp.Header)
	return resp, nil
}

// Txn implements flatapi.Keys. A transaction of ranges alone is a read, and no log entry.
func (s *Space) Txn(ctx context.Context, r *pb.TxnRequest, reserve flatapi.Reserve) (*pb.TxnResponse, error) {
	maxOps := cmp.Or(s.cfg.MaxTxnOps, defaultMaxTxnOps)
	if readOnly, serializable := flat.ReadOnly(r); readOnly && !serializable {
		if err := flat.CheckTxn(r, maxOps); err != nil {
			return nil, err
		}
		if err := s.linearize(ctx); err != nil {
			return nil, err
		}
	}
	resp, err := s.Store.TxnContext(ctx, r, maxOps, func(cmd flat.Command) (flat.Result, error) {
		if err := s.checkCopies(ctx, r); err != nil {
			return flat.Result{}, err
		}
		return s.propose(ctx, cmd)
	}, reserve)
	if err != nil {
		return nil, memberError(err)
	}
	s.sign(resp.Header)
	return resp, nil
}

// checkCopies refuses a transaction that would copy too much. A member that lags must first see the present values.
func (s *Space) checkCopies(ctx context.Context, r *pb.TxnRequest) error {
	if !flat.CopiesValues(r) {
		return nil
	}
	if err := s.linearize(ctx); err != nil {
		return err
	}
	return s.Store.CheckCopies(r)
}

// Compact implements flatapi.Keys. The disk space comes back afterwards, even if r.Physical is set.
func (s *Space) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	result, err := s.do(ctx, r)
	if err != nil {
		return nil, err
	}
	return &pb.CompactionResponse{Header: s.headerAt(result.Revision)}, nil
}
