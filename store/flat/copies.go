package flat

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// This file bounds the values that a transaction writes without carrying them. A put with ignore_value is a
// few bytes in the log, but writes the whole value again while all other writes wait. The bound holds before
// a transaction is proposed, because one that is in the log must be applied.

// maxCopyBytes is as much as the largest request can carry.
const maxCopyBytes = 32 << 20

// CopiesValues reports whether a transaction has several puts with ignore_value, and so needs CheckCopies.
func CopiesValues(r *pb.TxnRequest) bool {
	puts := 0
	return anyOp(r, func(op *pb.RequestOp) bool {
		if op.GetRequestPut().GetIgnoreValue() {
			puts++
		}
		return puts > 1
	})
}

// CheckCopies returns an error if a transaction may write too many of the present values again.
func (s *Store) CheckCopies(r *pb.TxnRequest) error {
	var v view
	if _, err := s.viewAt(&v, 0); err != nil {
		return err
	}
	defer v.Release()
	bytes, err := v.copied(r)
	if err == nil && bytes > maxCopyBytes {
		return status.Errorf(codes.InvalidArgument,
			"etcdserver: the puts with ignore_value would write %d bytes of values again (the limit is %d); split the transaction", bytes, maxCopyBytes)
	}
	return s.base.FailIfDamaged(err)
}

// copied returns the bytes that the more costly branch of r copies. It loads no value.
func (v *view) copied(r *pb.TxnRequest) (most int, err error) {
	for _, ops := range branches(r) {
		sum := 0
		for _, op := range ops {
			var e entry
			if put := op.GetRequestPut(); put.GetIgnoreValue() {
				_, err = v.get(&e, asString(put.Key), v.head.Frontier)
			} else {
				e.size, err = v.copied(op.GetRequestTxn())
			}
			if err != nil {
				return 0, err
			}
			sum += e.size
		}
		most = max(most, sum)
	}
	return most, nil
}
