package flat

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// Responder builds the response to a write after it was applied. It follows the command's trace, and
// reads the revisions before and after it. So no member reads for a response while it applies the log.
type Responder struct {
	reader   reader
	request  any
	pinned   bool // the reader's view is valid
	changed  bool // the command has made a revision
	before   uint64
	revision int64 // before until the first change, and then the next one
	trace    trace
	written  rangeSet // by the operations so far
}

// NewResponder is called before a request that has passed CheckWrite is proposed. If the response has keys, it
// pins the history, which a compaction right behind the command could take away. Unless there is an error, the
// caller must call Respond once. See Range for reserve. A transaction stops reading when ctx ends.
func (s *Store) NewResponder(ctx context.Context, request any, reserve func(bytes, encoded int) error) (Responder, error) {
	rp := Responder{request: request, reader: reader{budget: budget{reserve: reserve}}}
	switch r := request.(type) {
	case *pb.PutRequest:
		rp.pinned = r.PrevKv
	case *pb.DeleteRangeRequest:
		rp.pinned = r.PrevKv
	case *pb.TxnRequest:
		rp.pinned, rp.reader.ctx = anyOp(r, reads), ctx
	}
	if rp.pinned {
		if err := s.viewHistory(&rp.reader.view); err != nil {
			return Responder{}, err
		}
	}
	return rp, nil
}

// Respond takes the outcome of the proposal: the Result of this store, or why there is none. It releases the
// history, and returns a *PutResponse, a *DeleteRangeResponse or a *TxnResponse. An error that comes after a
// change is wrapped together with ErrOutcomeUnknown.
func (rp *Responder) Respond(result Result, err error) (any, error) {
	if err = cmp.Or(err, result.Err); err == nil && rp.pinned && rp.reader.DB() != rp.reader.store.engine.DB() {
		err = rp.repin(result.compacted)
	}
	if err != nil {
		return nil, rp.finish(err)
	}
	if rp.revision, rp.trace = result.Revision, result.trace; result.Changed {
		rp.revision--
	}
	rp.before, rp.changed = uint64(rp.revision), result.Changed
	var resp any
	switch r := rp.request.(type) {
	case *pb.PutRequest:
		resp, err = rp.put(r)
	case *pb.DeleteRangeRequest:
		resp, err = rp.deleteRange(r)
	case *pb.TxnRequest:
		resp, err = rp.outerTxn(r)
	}
	return resp, rp.finish(err)
}

// ReadTxn returns the response to a transaction that has passed CheckTxn and is ReadOnly. It is like RangeContext.
func (s *Store) ReadTxn(ctx context.Context, r *pb.TxnRequest, reserve func(bytes, encoded int) error) (*pb.TxnResponse, error) {
	if readOnly, _ := ReadOnly(r); !readOnly {
		return nil, errors.New("flat: the transaction writes")
	}
	rp := Responder{pinned: true, reader: reader{view: view{ctx: ctx}, budget: budget{reserve: reserve}}}
	if err := s.viewHistory(&rp.reader.view); err != nil {
		return nil, err
	}
	tx := txn{view: rp.reader.view, request: r}
	rejection := tx.txn(r)
	if err := cmp.Or(tx.failure, rejection); err != nil {
		return nil, rp.finish(err)
	}
	rp.before, rp.revision, rp.trace = rp.reader.head.Frontier, rp.reader.head.revision(), tx.trace
	resp, err := rp.outerTxn(r)
	return resp, rp.finish(err)
}

// reads reports whether the response to an operation has keys.
func reads(op *pb.RequestOp) bool {
	return op.GetRequestRange() != nil || op.GetRequestPut().GetPrevKv() || op.GetRequestDeleteRange().GetPrevKv()
}

// repin moves to the database that a snapshot has put in the place of the pinned one.
func (rp *Responder) repin(compacted int64) error {
	rp.reader.Release()
	err := rp.reader.store.viewHistory(&rp.reader.view)
	if rp.pinned = err == nil; err != nil || rp.reader.head.compacted() != compacted {
		return ErrOutcomeUnknown
	}
	return nil
}

// finish releases the view, and returns the error of the request.
func (rp *Responder) finish(err error) error {
	if !rp.pinned {
		return err
	}
	rp.reader.Release()
	if err == nil {
		return nil
	}
	err = rp.reader.store.base.FailIfDamaged(err)
	if rp.changed {
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return err
}

// wrote records that an operation has changed the keys of a range.
func (rp *Responder) wrote(key, end []byte) {
	if rp.revision = int64(rp.before) + 1; rp.pinned {
		rp.written = rp.written.with(recordsOf(key, end))
	}
}

func (rp *Responder) put(r *pb.PutRequest) (*pb.PutResponse, error) {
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

func (rp *Responder) deleteRange(r *pb.DeleteRangeRequest) (_ *pb.DeleteRangeResponse, err error) {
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
func (rp *Responder) previous(key, end []byte) ([]*mvccpb.KeyValue, error) {
	resp, err := rp.reader.read(&pb.RangeRequest{Key: key, RangeEnd: end}, rp.before, rp.written)
	return resp.GetKvs(), err
}

func (rp *Responder) rangeOf(r *pb.RangeRequest) (*pb.RangeResponse, error) {
	at, written := rp.before, rp.written
	if r.Revision > 0 {
		at, written = uint64(r.Revision), nil
	}
	resp, err := rp.reader.read(r, at, written)
	if err != nil {
		return nil, err
	}
	resp.Header.Revision = rp.revision
	return resp, nil
}

// outerTxn is txn for the request itself, whose header has the revision.
func (rp *Responder) outerTxn(r *pb.TxnRequest) (*pb.TxnResponse, error) {
	resp, err := rp.txn(r)
	if err == nil {
		resp.Header.Revision = rp.revision
	}
	return resp, err
}

// txn returns the response to a transaction, with an empty header.
func (rp *Responder) txn(r *pb.TxnRequest) (*pb.TxnResponse, error) {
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

func (rp *Responder) op(op *pb.RequestOp) (*pb.ResponseOp, error) {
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
