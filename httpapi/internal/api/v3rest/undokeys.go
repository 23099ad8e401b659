package v3rest

import (
	"cmp"
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/httpapi/internal/api/undoapi"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store/v3kv"
)

// maxTxnOps bounds an undo's transactions. A lower limit of the member is found by halving, so this is a power of two
// times the default of --max-txn-ops.
const maxTxnOps = 1024

// undoKeys implements undoapi.Keyspace for one request.
type undoKeys struct {
	history
	maxOps int
}

// History implements undo.Source. A caller who may read some keys can undo a whole change that has only those.
// So the changes of all keys are read without a check, and package undo passes each through Request.MayRead.
func (k *undoKeys) History(ctx context.Context, q undo.Query, visit func(changelist.Row) error) (_ undo.Coverage, err error) {
	var keys keyrange.Range
	if q.Root != "" || !k.rights.Grant.ReadsAny() {
		if keys, err = k.readable(q.Root); err != nil {
			return undo.Coverage{}, err
		}
	}
	since, err := k.compacted()
	span := q.Selection.Bounds()
	if err != nil || span.First <= since {
		return undo.Coverage{Since: since}, err
	}
	span.Last = min(span.Last, k.revision)
	visitSelected := func(revision uint64, e changelist.Edit) error {
		if !q.Selection.Contains(revision) {
			return nil
		}
		return visit(changelist.PartOf(revision, e))
	}
	for _, part := range k.unvisited(keys, q.Visited) {
		if err := k.replay(ctx, q.Root, part, span, visitSelected); err != nil {
			return undo.Coverage{}, err
		}
	}
	return undo.Coverage{Since: since}, nil
}

// unvisited returns keys without those below undo.Query.Visited. Those are usually all keys of the change, and the
// old values of a large one are on disk.
func (k *undoKeys) unvisited(keys keyrange.Range, visited string) []keyrange.Range {
	skipped := below(visited)
	if visited == "" || keys != (keyrange.Range{}) || !k.reads(skipped) {
		return []keyrange.Range{keys}
	}
	return []keyrange.Range{{End: skipped.Start}, {Start: skipped.End}} // below a root, both bounds exist
}

// Walk implements undo.Source.
func (k *undoKeys) Walk(ctx context.Context, root string, visit func(undo.Node)) error {
	if err := k.walk(ctx, below(root), 0, visit); err != nil || below(root).Start == root {
		return err
	}
	return k.walk(ctx, only(root), 0, visit)
}

// Lookup implements undo.Source.
func (k *undoKeys) Lookup(ctx context.Context, key string, at uint64) (found *undo.Node, err error) {
	err = k.walk(ctx, only(key), at, func(n undo.Node) { found = &n })
	return found, err
}

func (k *undoKeys) walk(ctx context.Context, keys keyrange.Range, at uint64, visit func(undo.Node)) error {
	if !k.reads(keys) {
		return k.rights.Denied()
	}
	r := &pb.RangeRequest{Revision: int64(at)}
	r.Key, r.RangeEnd = keys.Request()
	var failed error
	_, err := k.services.Walk(ctx, r, func(c v3kv.Cursor) bool {
		value, err := c.Value()
		failed = cmp.Or(err, ctx.Err())
		if failed != nil {
			return false
		}
		kv := c.KeyValue()
		visit(undo.Node{Key: c.Key(), Value: string(value), Lease: kv.Lease, Index: uint64(kv.ModRevision)})
		return true
	})
	return cmp.Or(err, failed)
}

// IsDenied implements undo.Source.
func (k *undoKeys) IsDenied(err error) bool { return errors.Is(err, k.rights.Denied()) }

// Check implements undoapi.Keyspace.
func (k *undoKeys) Check(_ context.Context, steps []undo.Step) error {
	for _, s := range steps {
		if !k.rights.AllKeys && !k.rights.Grant.Writes([]byte(s.Key()), nil) {
			return k.rights.Denied()
		}
	}
	return nil
}

// Limits implements undoapi.Keyspace.
func (k *undoKeys) Limits() undo.Limits { return undo.TxnLimits(k.maxOps) }

// Write implements undoapi.Keyspace.
func (k *undoKeys) Write(ctx context.Context, steps []undo.Step) (undo.Span, error) {
	done, err := call(ctx, k.Server, pb.KV_Txn_FullMethodName, k.kv.Txn, txnOf(steps))
	switch {
	case len(steps) > 1 && (errors.Is(err, rpctypes.ErrGRPCTooManyOps) || errors.Is(err, rpctypes.ErrGRPCRequestTooLarge)):
		for k.maxOps >= len(steps) {
			k.maxOps /= 2
		}
		return undo.Span{}, undoapi.ErrSplit
	case err != nil:
		return undo.Span{}, err
	case !done.Succeeded:
		return undo.Span{}, undoapi.ErrRaced
	}
	k.revision = uint64(done.Header.Revision)
	return undo.Span{First: k.revision, Last: k.revision}, nil
}

func txnOf(steps []undo.Step) *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	for _, s := range steps {
		key := []byte(s.Key())
		unchanged := &pb.Compare_ModRevision{ModRevision: s.ModRevision()}
		op := &pb.RequestOp{}
		if s.New == nil {
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}
		} else {
			op.Request = &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: []byte(s.New.Value)}}
		}
		txn.Compare = append(txn.Compare, &pb.Compare{Key: key, Target: pb.Compare_MOD, TargetUnion: unchanged})
		txn.Success = append(txn.Success, op)
	}
	return txn
}
