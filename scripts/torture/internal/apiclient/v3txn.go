package apiclient

import (
	"context"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Do sends t and fills in Succeeded, Seen and Revision. What concerns one key and compares nothing goes
// to Range, Put or DeleteRange, and all else to Txn.
func (c *V3) Do(ctx context.Context, t *history.Txn) error {
	if len(t.If) > 0 || len(t.Reads) != 1 || len(t.Puts)+len(t.Deletes) > 1 {
		return c.txn(ctx, t)
	}
	key := []byte(t.Reads[0])
	switch {
	case len(t.Puts) == 1 && t.Puts[0].Key == t.Reads[0]:
		r, err := c.Put(ctx, &pb.PutRequest{Key: key, Value: []byte(t.Puts[0].Value), Lease: t.Puts[0].Lease, PrevKv: true})
		return answered(t, err, r.GetHeader(), r.GetPrevKv())
	case slices.Equal(t.Deletes, t.Reads):
		r, err := c.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key, PrevKv: true})
		return answered(t, err, r.GetHeader(), first(r.GetPrevKvs()))
	case !t.Writes():
		r, err := c.Range(ctx, &pb.RangeRequest{Key: key, Serializable: t.Stale})
		return answered(t, err, r.GetHeader(), first(r.GetKvs()))
	}
	return c.txn(ctx, t)
}

func (c *V3) txn(ctx context.Context, t *history.Txn) error {
	r, err := c.Txn(ctx, txnRequest(t))
	if err != nil {
		return err
	}
	if len(r.Responses) < len(t.Reads) {
		return fmt.Errorf("%d responses to %d reads", len(r.Responses), len(t.Reads))
	}
	var seen []*mvccpb.KeyValue
	for _, op := range r.Responses[:len(t.Reads)] {
		seen = append(seen, first(op.GetResponseRange().GetKvs()))
	}
	err = answered(t, nil, r.Header, seen...)
	t.Succeeded = r.Succeeded
	return err
}

// answered fills in the result of t unless err is set, and returns err. seen has nil for a missing key.
func answered(t *history.Txn, err error, h *pb.ResponseHeader, seen ...*mvccpb.KeyValue) error {
	if err != nil {
		return err
	}
	t.Succeeded, t.Revision = true, h.GetRevision()
	for i, kv := range seen {
		if t.Seen = append(t.Seen, KV(kv)); kv == nil {
			t.Seen[i].Key = t.Reads[i]
		}
	}
	return nil
}

func first(kvs []*mvccpb.KeyValue) *mvccpb.KeyValue {
	if len(kvs) == 0 {
		return nil
	}
	return kvs[0]
}

func txnRequest(t *history.Txn) *pb.TxnRequest {
	r := &pb.TxnRequest{}
	for _, want := range t.If {
		c := &pb.Compare{Key: []byte(want.Key), Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: want.Mod}}
		if want.Mod == 0 && want.Value != "" {
			c.Target, c.TargetUnion = pb.Compare_VALUE, &pb.Compare_Value{Value: []byte(want.Value)}
		}
		r.Compare = append(r.Compare, c)
	}
	for _, key := range t.Reads {
		r.Failure = append(r.Failure, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{
			RequestRange: &pb.RangeRequest{Key: []byte(key), Serializable: t.Stale},
		}})
	}
	r.Success = slices.Clone(r.Failure)
	for _, p := range t.Puts {
		r.Success = append(r.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{
			RequestPut: &pb.PutRequest{Key: []byte(p.Key), Value: []byte(p.Value), Lease: p.Lease},
		}})
	}
	for _, key := range t.Deletes {
		r.Success = append(r.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{
			RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(key)},
		}})
	}
	return r
}

// PutIfExists puts kv on the condition that the key guard exists.
func (c *V3) PutIfExists(ctx context.Context, guard string, kv history.KV) error {
	r := txnRequest(&history.Txn{Puts: []history.KV{kv}})
	r.Compare = []*pb.Compare{{Key: []byte(guard), Result: pb.Compare_GREATER, TargetUnion: &pb.Compare_Version{}}}
	_, err := c.Txn(ctx, r)
	return err
}
