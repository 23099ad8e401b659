package flat

import (
	"cmp"
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// Propose puts a command into the log, and returns its Result once this store has applied it.
type Propose = func(Command) (Result, error)

// Put checks a put, proposes it, and returns its response.
func (s *Store) Put(r *pb.PutRequest, propose Propose) (*pb.PutResponse, error) {
	if err := checkPut(r); err != nil {
		return nil, err
	}
	var rp responder
	if err := rp.propose(s, r, r.PrevKv, propose); err != nil {
		return nil, err
	}
	resp, err := rp.put(r)
	return resp, rp.finish(err)
}

// DeleteRange checks a deletion, proposes it, and returns its response. See Range for reserve. Its error
// comes after the deletion, and is wrapped together with ErrOutcomeUnknown.
func (s *Store) DeleteRange(r *pb.DeleteRangeRequest, propose Propose, reserve func(bytes int) error) (*pb.DeleteRangeResponse, error) {
	if err := checkDelete(r); err != nil {
		return nil, err
	}
	rp := responder{reader: reader{budget: budget{reserve: reserve}}}
	if err := rp.propose(s, r, r.PrevKv, propose); err != nil {
		return nil, err
	}
	resp, err := rp.deleteRange(r)
	return resp, rp.finish(err)
}

// Txn checks a transaction, proposes it unless it is ReadOnly, and returns its response. See DeleteRange
// for reserve.
func (s *Store) Txn(r *pb.TxnRequest, maxOps int, propose Propose, reserve func(bytes int) error) (*pb.TxnResponse, error) {
	return s.TxnContext(context.Background(), r, maxOps, propose, reserve)
}

// TxnContext is Txn that stops reading when ctx ends.
func (s *Store) TxnContext(ctx context.Context, r *pb.TxnRequest, maxOps int, propose Propose, reserve func(bytes int) error) (*pb.TxnResponse, error) {
	err := CheckTxn(r, maxOps)
	if err != nil {
		return nil, err
	}
	rp := responder{reader: reader{view: view{ctx: ctx}, budget: budget{reserve: reserve}}}
	if readOnly, _ := ReadOnly(r); readOnly {
		err = rp.evaluate(s, r)
	} else {
		err = rp.propose(s, r, anyOp(r, reads), propose)
	}
	if err != nil {
		return nil, err
	}
	resp, err := rp.txn(r)
	if err == nil {
		resp.Header.Revision = rp.revision
	}
	return resp, rp.finish(err)
}

// reads reports whether the response to an operation has keys.
func reads(op *pb.RequestOp) bool {
	return op.GetRequestRange() != nil || op.GetRequestPut().GetPrevKv() || op.GetRequestDeleteRange().GetPrevKv()
}

// responder builds the response to a command after it was applied. It follows the command's trace, and
// reads the revisions before and after it. So no member reads for a response while it applies the log.
type responder struct {
	reader
	pinned   bool // the view is valid
	changed  bool // the command has made a revision
	before   uint64
	revision int64 // before until the first change, and then the next one
	trace    trace
	written  spanSet // by the operations so far
}

// propose runs a command. If its response reads, it first pins the history, which a compaction right behind
// the command could take away. Unless there is an error, the caller must call finish.
func (rp *responder) propose(s *Store, op any, reads bool, propose Propose) error {
	if reads {
		if err := s.viewHistory(&rp.view); err != nil {
			return err
		}
		rp.pinned = true
	}
	result, err := propose(Command{Op: op})
	if err = cmp.Or(err, result.Err); err == nil && reads && rp.DB() != s.engine.DB() {
		err = rp.repin(result.compacted)
	}
	if err != nil {
		return rp.finish(err)
	}
	if rp.revision, rp.trace = result.Revision, result.trace; result.Changed {
		rp.revision--
	}
	rp.before, rp.changed = uint64(rp.revision), result.Changed
	return nil
}

// repin moves to the database that a snapshot has put in the place of the pinned one.
func (rp *responder) repin(compacted int64) error {
	rp.Release()
	err := rp.store.viewHistory(&rp.view)
	if rp.pinned = err == nil; err != nil || rp.head.compacted() != compacted {
		return ErrOutcomeUnknown
	}
	return nil
}

// evaluate is propose for a transaction that only reads.
func (rp *responder) evaluate(s *Store, r *pb.TxnRequest) error {
	if err := s.viewHistory(&rp.view); err != nil {
		return err
	}
	tx := txn{view: rp.view, request: r}
	refusal := tx.txn(r)
	rp.pinned, rp.before, rp.revision, rp.trace = true, rp.head.Frontier, rp.head.revision(), tx.trace
	if err := cmp.Or(tx.failure, refusal); err != nil {
		return rp.finish(err)
	}
	return nil
}

// finish releases the view, and returns the error of the request.
func (rp *responder) finish(err error) error {
	if !rp.pinned {
		return err
	}
	rp.Release()
	if err == nil {
		return nil
	}
	err = rp.store.base.FailIfDamaged(err)
	if rp.changed {
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return err
}

// wrote records that an operation has changed the keys of a range.
func (rp *responder) wrote(key, end []byte) {
	if rp.revision = int64(rp.before) + 1; rp.pinned {
		rp.written = rp.written.with(spanOf(key, end))
	}
}

func (rp *responder) put(r *pb.PutRequest) (*pb.PutResponse, error) {
	room := new(struct {
		resp   pb.PutResponse
		header pb.ResponseHeader
	})
	if r.PrevKv {
		previous, err := rp.previous(r.Key, nil)
		if err != nil {
			return nil, err
		}
		if len(previous) > 0 {
			room.resp.PrevKv = previous[0]
		}
	}
	rp.wrote(r.Key, nil)
	room.resp.Header, room.header.Revision = &room.header, rp.revision
	return &room.resp, nil
}

func (rp *responder) deleteRange(r *pb.DeleteRangeRequest) (_ *pb.DeleteRangeResponse, err error) {
	resp := &pb.DeleteRangeResponse{Deleted: rp.trace.next()}
	if resp.Deleted > 0 {
		if r.PrevKv {
			if resp.PrevKvs, err = rp.previous(r.Key, r.RangeEnd); err != nil {
				return nil, err
			}
		}
		rp.wrote(r.Key, r.RangeEnd)
	}
	resp.Header = header(rp.revision)
	return resp, nil
}

// previous returns the keys of a range as the next operation found them.
func (rp *responder) previous(key, end []byte) ([]*mvccpb.KeyValue, error) {
	resp, err := rp.read(&pb.RangeRequest{Key: key, RangeEnd: end}, rp.before, rp.written)
	return resp.GetKvs(), err
}

func (rp *responder) rangeOf(r *pb.RangeRequest) (*pb.RangeResponse, error) {
	at, written := rp.before, rp.written
	if r.Revision > 0 {
		at, written = uint64(r.Revision), nil
	}
	resp, err := rp.read(r, at, written)
	if err != nil {
		return nil, err
	}
	resp.Header.Revision = rp.revision
	return resp, nil
}

// txn returns the response to a transaction, with an empty header.
func (rp *responder) txn(r *pb.TxnRequest) (*pb.TxnResponse, error) {
	resp, ops := &pb.TxnResponse{Header: header(0), Succeeded: rp.trace.next() == 1}, r.GetFailure()
	if resp.Succeeded {
		ops = r.GetSuccess()
	}
	resp.Responses = make([]*pb.ResponseOp, len(ops))
	for i, op := range ops {
		var err error
		if resp.Responses[i], err = rp.op(op); err != nil {
			return nil, err
		}
	}
	return resp, nil
}

func (rp *responder) op(op *pb.RequestOp) (*pb.ResponseOp, error) {
	switch op := op.Request.(type) {
	case *pb.RequestOp_RequestRange:
		resp, err := rp.rangeOf(op.RequestRange)
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: resp}}, err
	case *pb.RequestOp_RequestPut:
		resp, err := rp.put(op.RequestPut)
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: resp}}, err
	case *pb.RequestOp_RequestDeleteRange:
		resp, err := rp.deleteRange(op.RequestDeleteRange)
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: resp}}, err
	}
	resp, err := rp.txn(op.GetRequestTxn())
	return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseTxn{ResponseTxn: resp}}, err
}
