package v3group_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

type discardedParts struct{}

func (discardedParts) Begin(*pb.RangeResponse, int) error { return nil }
func (discardedParts) Keys([]*mvccpb.KeyValue) error      { return nil }

func TestOneV3RequestIsBounded(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		space, err := clustertest.Start(t, clustertest.Options{}).Nodes[0].Flat()
		if err != nil {
			t.Fatal(err)
		}
		puts := func(n int, value []byte) (ops []*pb.RequestOp) {
			for i := range n {
				put := &pb.PutRequest{Key: fmt.Appendf(nil, "k%03d", i), Value: value, IgnoreValue: value == nil}
				ops = append(ops, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
			}
			return ops
		}
		txn := func(success, failure []*pb.RequestOp) error {
			_, err := space.Txn(t.Context(), &pb.TxnRequest{Success: success, Failure: failure}, nil)
			return err
		}
		err = txn(puts(128, []byte("v")), nil)
		for _, op := range puts(33, make([]byte, 1<<20)) {
			err = errors.Join(err, txn([]*pb.RequestOp{op}, nil))
		}
		if err != nil {
			t.Fatal(err)
		}

		before := space.Header().Revision
		inner := &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Failure: puts(33, nil)[16:]}}}
		err = txn(append(puts(16, nil), inner), nil)
		if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "ignore_value") || space.Header().Revision != before {
			t.Errorf("copying 33 MiB: %v", err)
		}
		if err := txn(puts(32, nil), puts(32, nil)); err != nil {
			t.Errorf("copying 32 MiB in either branch: %v", err)
		}

		gone, cancel := context.WithCancel(t.Context())
		cancel()
		count := &pb.RangeRequest{Key: []byte("k"), RangeEnd: []byte("l"), CountOnly: true, Serializable: true}
		errs := map[string]error{
			"RangeStream":  space.RangeStream(gone, count, func(*pb.RangeResponse) error { return nil }),
			"RangeInParts": space.RangeInParts(gone, count, discardedParts{}),
		}
		_, errs["Range"] = space.Range(gone, count, nil)
		_, errs["Txn"] = space.Txn(gone, &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: count}}}}, nil)
		_, errs["Walk"] = space.Walk(gone, count, func(v3kv.Cursor) bool { return true })
		for method, err := range errs {
			if !errors.Is(err, context.Canceled) {
				t.Errorf("a canceled %s: %v", method, err)
			}
		}
	})
}
