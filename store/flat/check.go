package flat

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/keyrange"
)

// This file checks the shape of requests, which does not depend on the store
// (docs/internals/v3-contract.md §3).

// maxDepth limits the nesting of transactions, whatever the limit of operations is.
const maxDepth = 1024

var errKeyTooLong = status.Errorf(codes.InvalidArgument, "etcdserver: key is too long (the limit is %d bytes)", MaxKeyBytes)

// CheckRange returns an error for a range without a key, or with an unknown way to sort.
func CheckRange(r *pb.RangeRequest) error {
	switch order, target := r.GetSortOrder(), r.GetSortTarget(); {
	case len(r.GetKey()) == 0:
		return rpctypes.ErrGRPCEmptyKey
	case order < pb.RangeRequest_NONE, order > pb.RangeRequest_DESCEND, target < pb.RangeRequest_KEY, target > pb.RangeRequest_VALUE:
		return rpctypes.ErrGRPCInvalidSortOption
	}
	return nil
}

// CheckWrite returns an error unless a request is a *PutRequest, a *DeleteRangeRequest or a *TxnRequest of the
// right shape. See CheckTxn for maxOps.
func CheckWrite(request any, maxOps int) error {
	switch r := request.(type) {
	case *pb.PutRequest:
		return checkPut(r)
	case *pb.DeleteRangeRequest:
		return checkDelete(r)
	case *pb.TxnRequest:
		return CheckTxn(r, maxOps)
	}
	return fmt.Errorf("flat: a %T is no write of keys", request)
}

func checkPut(r *pb.PutRequest) error {
	switch {
	case len(r.GetKey()) == 0:
		return rpctypes.ErrGRPCEmptyKey
	case r.IgnoreValue && len(r.Value) > 0:
		return rpctypes.ErrGRPCValueProvided
	case r.IgnoreLease && r.Lease != 0:
		return rpctypes.ErrGRPCLeaseProvided
	case len(r.Key) > MaxKeyBytes:
		return errKeyTooLong
	case len(r.Value) > maxValueBytes:
		return rpctypes.ErrGRPCRequestTooLarge
	}
	return nil
}

func checkDelete(r *pb.DeleteRangeRequest) error {
	if len(r.GetKey()) == 0 {
		return rpctypes.ErrGRPCEmptyKey
	}
	return nil
}

// CheckTxn returns an error if either branch of a transaction has too many operations, one of a wrong
// shape, or two that write one key.
func CheckTxn(r *pb.TxnRequest, maxOps int) error {
	if err := checkOps(r, maxOps, 0); err != nil {
		return err
	}
	for _, ops := range branches(r) {
		if len(ops) == 0 || len(ops) == 1 && ops[0].GetRequestTxn() == nil || distinctPuts(ops) {
			continue
		}
		if _, ok := writesOf(ops); !ok {
			return rpctypes.ErrGRPCDuplicateKey
		}
	}
	return nil
}

// distinctPuts reports whether all operations are puts, of different keys. That is much cheaper than writesOf.
func distinctPuts(ops []*pb.RequestOp) bool {
	keys := make([]string, 0, 128) // etcd's limit of operations; on the stack
	for _, op := range ops {
		if op.GetRequestPut() == nil {
			return false
		}
		keys = append(keys, asString(op.GetRequestPut().Key))
	}
	slices.Sort(keys)
	return len(slices.Compact(keys)) == len(ops)
}

func branches(r *pb.TxnRequest) [2][]*pb.RequestOp {
	return [2][]*pb.RequestOp{r.GetSuccess(), r.GetFailure()}
}

func checkOps(r *pb.TxnRequest, maxOps, depth int) error {
	longest := max(len(r.GetCompare()), len(r.GetSuccess()), len(r.GetFailure()))
	if longest > maxOps || depth > maxDepth {
		return rpctypes.ErrGRPCTooManyOps
	}
	for _, c := range r.GetCompare() {
		if len(c.GetKey()) == 0 {
			return rpctypes.ErrGRPCEmptyKey
		}
	}
	for _, ops := range branches(r) {
		for _, op := range ops {
			err := rpctypes.ErrGRPCKeyNotFound // etcd's response to an empty operation
			switch op := op.GetRequest().(type) {
			case *pb.RequestOp_RequestRange:
				err = CheckRange(op.RequestRange)
			case *pb.RequestOp_RequestPut:
				err = checkPut(op.RequestPut)
			case *pb.RequestOp_RequestDeleteRange:
				err = checkDelete(op.RequestDeleteRange)
			case *pb.RequestOp_RequestTxn:
				err = checkOps(op.RequestTxn, maxOps-longest, depth+1)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// write is a put or a deletion that an operation may make.
type write struct {
	keyrange.Range
	put bool
	op  int // its position in the branch. Writes of one operation are in different branches of it
}

// writesOf returns all that a branch may write. ok is false if two of its operations put one key, or if
// one puts a key that another deletes.
func writesOf(ops []*pb.RequestOp) (writes []write, ok bool) {
	for i, op := range ops {
		if r := op.GetRequestPut(); r != nil {
			writes = append(writes, write{recordsOf(r.Key, nil), true, i})
		} else if r := op.GetRequestDeleteRange(); r != nil {
			writes = append(writes, write{recordsOf(r.Key, r.RangeEnd), false, i})
		}
		for _, branch := range branches(op.GetRequestTxn()) {
			inner, ok := writesOf(branch)
			if !ok {
				return nil, false
			}
			for _, w := range inner {
				writes = append(writes, write{w.Range, w.put, i})
			}
		}
	}
	return writes, !overlap(writes)
}

// overlap reports whether a write covers the put of another operation.
func overlap(writes []write) bool {
	if len(writes) < 2 {
		return false
	}
	puts := slices.DeleteFunc(slices.Clone(writes), func(w write) bool { return !w.put })
	slices.SortFunc(puts, func(a, b write) int { return strings.Compare(a.Start, b.Start) })
	// other[i] is the first put after i that belongs to another operation than i.
	other := make([]int, len(puts))
	for i := len(puts) - 1; i >= 0; i-- {
		if other[i] = i + 1; i+1 < len(puts) && puts[i+1].op == puts[i].op {
			other[i] = other[i+1]
		}
	}
	return slices.ContainsFunc(writes, func(w write) bool {
		i := sort.Search(len(puts), func(i int) bool { return puts[i].Start >= w.Start })
		if i < len(puts) && puts[i].op == w.op {
			i = other[i]
		}
		return i < len(puts) && puts[i].Start < w.End
	})
}

// anyOp reports whether an operation in any branch of r matches. It does not ask about inner transactions
// themselves.
func anyOp(r *pb.TxnRequest, matches func(*pb.RequestOp) bool) bool {
	for _, ops := range branches(r) {
		for _, op := range ops {
			if inner := op.GetRequestTxn(); inner != nil && anyOp(inner, matches) || inner == nil && matches(op) {
				return true
			}
		}
	}
	return false
}

// HasPuts reports whether any branch of a transaction has a put.
func HasPuts(r *pb.TxnRequest) bool {
	return anyOp(r, func(op *pb.RequestOp) bool { return op.GetRequestPut() != nil })
}

// ReadOnly reports whether a transaction only reads, and whether it may then be served without a quorum.
// For that it must have ranges, and all of them must be serializable.
func ReadOnly(r *pb.TxnRequest) (readOnly, serializable bool) {
	if anyOp(r, func(op *pb.RequestOp) bool { return op.GetRequestRange() == nil }) {
		return false, false
	}
	return true, anyOp(r, func(*pb.RequestOp) bool { return true }) &&
		!anyOp(r, func(op *pb.RequestOp) bool { return !op.GetRequestRange().Serializable })
}
