package flat

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// This file has the steps of a write as one call, for programs that use a Store directly. A member takes the
// steps itself, in cluster/internal/v3group/write.go.

// Propose puts a command into the log, and returns its Result once this store has applied it.
type Propose = func(Command) (Result, error)

// Put checks a put, proposes it, and returns its response.
func (s *Store) Put(r *pb.PutRequest, propose Propose) (*pb.PutResponse, error) {
	return writeWith[*pb.PutResponse](context.Background(), s, r, 0, propose, nil)
}

// DeleteRange checks a deletion, proposes it, and returns its response. See Range for reserve. Its error
// comes after the deletion, and is wrapped together with ErrOutcomeUnknown.
func (s *Store) DeleteRange(r *pb.DeleteRangeRequest, propose Propose, reserve func(bytes int) error) (*pb.DeleteRangeResponse, error) {
	return writeWith[*pb.DeleteRangeResponse](context.Background(), s, r, 0, propose, reserve)
}

// Txn checks a transaction, proposes it unless it is ReadOnly, and returns its response. See DeleteRange
// for reserve.
func (s *Store) Txn(r *pb.TxnRequest, maxOps int, propose Propose, reserve func(bytes int) error) (*pb.TxnResponse, error) {
	return s.TxnContext(context.Background(), r, maxOps, propose, reserve)
}

// TxnContext is Txn that stops reading when ctx ends.
func (s *Store) TxnContext(ctx context.Context, r *pb.TxnRequest, maxOps int, propose Propose, reserve func(bytes int) error) (*pb.TxnResponse, error) {
	if readOnly, _ := ReadOnly(r); !readOnly {
		return writeWith[*pb.TxnResponse](ctx, s, r, maxOps, propose, reserve)
	}
	if err := CheckTxn(r, maxOps); err != nil {
		return nil, err
	}
	return s.ReadTxn(ctx, r, reserve)
}

func writeWith[R any](ctx context.Context, s *Store, request any, maxOps int, propose Propose, reserve func(bytes int) error) (none R, _ error) {
	if err := CheckWrite(request, maxOps); err != nil {
		return none, err
	}
	responder, err := s.NewResponder(ctx, request, reserve)
	if err != nil {
		return none, err
	}
	resp, err := responder.Respond(propose(Command{Op: request}))
	if err != nil {
		return none, err
	}
	return resp.(R), nil
}
