package v3group

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
)

// defaultMaxTxnOps is etcd's.
const defaultMaxTxnOps = 128

func (s *Group) maxTxnOps() int { return cmp.Or(s.cfg.MaxTxnOps, defaultMaxTxnOps) }

// Put implements v3kv.Keys.
func (s *Group) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	return write[*pb.PutResponse](ctx, s, r, nil)
}

// DeleteRange implements v3kv.Keys.
func (s *Group) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest, reserve v3kv.Reserve) (*pb.DeleteRangeResponse, error) {
	return write[*pb.DeleteRangeResponse](ctx, s, r, reserve)
}

// Txn implements v3kv.Keys.
func (s *Group) Txn(ctx context.Context, r *pb.TxnRequest, reserve v3kv.Reserve) (*pb.TxnResponse, error) {
	if readOnly, serializable := flat.ReadOnly(r); readOnly {
		return s.readTxn(ctx, r, serializable, reserve)
	}
	return write[*pb.TxnResponse](ctx, s, r, reserve)
}

// Compact implements v3kv.Keys. The disk space comes back afterwards, even if r.Physical is set.
func (s *Group) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	result, err := s.do(ctx, r)
	if err != nil {
		return nil, err
	}
	return &pb.CompactionResponse{Header: s.headerAt(result.Revision)}, nil
}

// write checks a write of keys, proposes it, and then asks the store for the response.
func write[R interface{ GetHeader() *pb.ResponseHeader }](ctx context.Context, s *Group, request any, reserve v3kv.Reserve) (none R, _ error) {
	if err := s.check(ctx, request); err != nil {
		return none, memberError(err)
	}
	responder, err := s.Store.NewResponder(ctx, request, reserve)
	if err != nil {
		return none, memberError(err)
	}
	result, err := s.propose(ctx, request)
	response, err := responder.Respond(result, err)
	if err != nil {
		return none, memberError(err)
	}
	resp := response.(R)
	s.fillHeader(resp.GetHeader())
	return resp, nil
}

// check rejects a write of the wrong shape, and a transaction that would copy too much. For that, a member
// that lags must first see the present values.
func (s *Group) check(ctx context.Context, request any) error {
	if err := flat.CheckWrite(request, s.maxTxnOps()); err != nil {
		return err
	}
	txn, ok := request.(*pb.TxnRequest)
	if !ok || !flat.CopiesValues(txn) {
		return nil
	}
	if err := s.linearize(ctx); err != nil {
		return err
	}
	return s.Store.CheckCopies(txn)
}

// propose takes an operation through the log. A rejection is in the result.
func (s *Group) propose(ctx context.Context, op any) (flat.Result, error) {
	if err := cmp.Or(s.cfg.Admit(), s.admit(op)); err != nil {
		return flat.Result{}, err
	}
	applied, err := s.Proposer.Do(ctx, flat.Command{Op: op})
	if err != nil {
		return flat.Result{}, err
	}
	return applied.Outcome, nil
}

// do is propose for an operation whose rejection is an error.
func (s *Group) do(ctx context.Context, op any) (flat.Result, error) {
	result, err := s.propose(ctx, op)
	if err == nil {
		err = result.Err
	}
	return result, memberError(err)
}
