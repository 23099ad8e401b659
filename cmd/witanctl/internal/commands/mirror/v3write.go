package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
)

// operations are writes that belong into one transaction. Their keys are absolute.
type operations []*pb.RequestOp

func put(key string, value []byte, lease int64) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: value, Lease: lease}}}
}

// remove deletes a range, or one key if end is nil.
func remove(key, end []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key, RangeEnd: end}}}
}

func keyOf(op *pb.RequestOp) []byte {
	if p := op.GetRequestPut(); p != nil {
		return p.Key
	}
	return op.GetRequestDeleteRange().GetKey()
}

func (ops operations) bytes() (n int) {
	for _, op := range ops {
		n += len(keyOf(op)) + len(op.GetRequestPut().GetValue())
	}
	return n
}

// joinable returns how many of the first groups go into one transaction: at least one, and no key twice.
func joinable(groups []operations) int {
	keys, size := map[string]bool{}, 0
	for i, ops := range groups {
		size += ops.bytes()
		if len(keys)+len(ops) > kvclient.MaxTxnOps || size > batchBytes || slices.ContainsFunc(ops, func(op *pb.RequestOp) bool { return keys[string(keyOf(op))] }) {
			return max(i, 1)
		}
		for _, op := range ops {
			keys[string(keyOf(op))] = true
		}
	}
	return len(groups)
}

// commit applies groups in order, each in one transaction if the server's limits allow that. Else it
// splits the group, and reports so.
func (s *v3side) commit(ctx context.Context, groups []operations) (split bool, err error) {
	for len(groups) > 0 && err == nil {
		var cut bool
		n := joinable(groups)
		cut, err = s.commitJoined(ctx, groups[:n])
		groups, split = groups[n:], split || cut
	}
	return split, err
}

// commitJoined tries one transaction, and then halves. No call tells the limits, so they are learned from rejections.
func (s *v3side) commitJoined(ctx context.Context, groups []operations) (split bool, err error) {
	ops := slices.Concat(groups...)
	err = s.transact(ctx, ops)
	var first, second []operations
	switch rejected := kvclient.IsTooLarge(err) || errors.Is(err, rpctypes.ErrDuplicateKey); {
	case len(ops) == 1 && rejected:
		return false, fmt.Errorf("write %q with %d bytes: %w; raise --max-request-bytes there", keyOf(ops[0]), ops.bytes(), err)
	case len(ops) == 1 && err != nil && !isTemporary(err):
		return false, fmt.Errorf("write %q: %w", keyOf(ops[0]), err)
	case !rejected:
		return false, err
	case len(groups) > 1:
		first, second = groups[:len(groups)/2], groups[len(groups)/2:]
	default:
		first, second, split = []operations{ops[:len(ops)/2]}, []operations{ops[len(ops)/2:]}, true
	}
	for _, half := range [][]operations{first, second} {
		cut, err := s.commitJoined(ctx, half)
		if split = split || cut; err != nil {
			return split, err
		}
	}
	return split, nil
}

// transact sends ops as one request.
func (s *v3side) transact(ctx context.Context, ops operations) (err error) {
	switch limit := s.tooManyOps.Load(); {
	case len(ops) == 0:
	case len(ops) == 1 && ops[0].GetRequestPut() != nil: // a transaction is a few bytes longer, and the largest value would not fit
		_, err = call(ctx, s, s.kv.Put, ops[0].GetRequestPut())
	case limit > 0 && int64(len(ops)) >= limit:
		err = rpctypes.ErrTooManyOps
	default:
		if _, err = call(ctx, s, s.kv.Txn, &pb.TxnRequest{Success: ops}); errors.Is(err, rpctypes.ErrTooManyOps) {
			s.tooManyOps.Store(int64(len(ops)))
		}
	}
	return err
}
