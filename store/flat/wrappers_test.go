package flat

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store/timeindex"
)

// This file has the steps of a write, or of a search by time, as one call. A member takes the
// steps itself, in cluster/internal/v3group.

// Propose puts a command into the log, and returns its Result once this store has applied it.
type Propose = func(Command) (Result, error)

// Put checks a put, proposes it, and returns its response.
func (s *Store) Put(r *pb.PutRequest, propose Propose) (*pb.PutResponse, error) {
	return writeWith[*pb.PutResponse](s, r, 0, propose, nil)
}

// DeleteRange checks a deletion, proposes it, and returns its response. See Range for reserve. Its error
// comes after the deletion, and is wrapped together with ErrOutcomeUnknown.
func (s *Store) DeleteRange(r *pb.DeleteRangeRequest, propose Propose, reserve func(bytes, encoded int) error) (*pb.DeleteRangeResponse, error) {
	return writeWith[*pb.DeleteRangeResponse](s, r, 0, propose, reserve)
}

// Txn checks a transaction, proposes it unless it is ReadOnly, and returns its response. See DeleteRange
// for reserve.
func (s *Store) Txn(r *pb.TxnRequest, maxOps int, propose Propose, reserve func(bytes, encoded int) error) (*pb.TxnResponse, error) {
	if readOnly, _ := ReadOnly(r); !readOnly {
		return writeWith[*pb.TxnResponse](s, r, maxOps, propose, reserve)
	}
	if err := CheckTxn(r, maxOps); err != nil {
		return nil, err
	}
	return s.ReadTxn(context.Background(), r, reserve)
}

func writeWith[R any](s *Store, request any, maxOps int, propose Propose, reserve func(bytes, encoded int) error) (none R, _ error) {
	if err := CheckWrite(request, maxOps); err != nil {
		return none, err
	}
	responder, err := s.NewResponder(context.Background(), request, reserve)
	if err != nil {
		return none, err
	}
	resp, err := responder.Respond(propose(Command{Op: request}))
	if err != nil {
		return none, err
	}
	return resp.(R), nil
}

// RevisionAt returns the revision that was current at time t, by the wall clocks of the members that
// proposed the commands. If the history does not reach back to t, the result is below its oldest revision,
// and at most the compacted one or 1.
func (s *Store) RevisionAt(t time.Time) (int64, error) {
	h, err := s.Times()
	if err != nil {
		return 0, err
	}
	defer h.Release()
	revision, err := h.Search(timeindex.Query{At: t, Now: t.AddDate(100, 0, 0)}) // a store has no clock
	return int64(revision), err
}
