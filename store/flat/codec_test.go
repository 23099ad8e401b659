package flat

import (
	"bytes"
	"encoding/hex"
	"errors"
	"math"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store/envelope"
)

var keyA, keyB, keyC = []byte("a"), []byte("b"), []byte("c")

func txnOf(requests ...any) *pb.TxnRequest { return &pb.TxnRequest{Success: opsOf(requests...)} }

func nested(depth int) *pb.TxnRequest {
	r := txnOf()
	for range depth {
		r = txnOf(r)
	}
	return r
}

func TestShapeOfTransactions(t *testing.T) {
	put, get := &pb.PutRequest{Key: keyB}, &pb.RangeRequest{Key: keyA}
	toTheEnd := &pb.DeleteRangeRequest{Key: keyA, RangeEnd: []byte{0}}
	for name, c := range map[string]struct {
		txn  *pb.TxnRequest
		want error
	}{
		"at the limit":         {txnOf(get, get, get, get), nil},
		"over the limit":       {txnOf(get, get, get, get, get), rpctypes.ErrGRPCTooManyOps},
		"inner over the limit": {txnOf(get, txnOf(get, get, get)), rpctypes.ErrGRPCTooManyOps},
		"nil compare":          {&pb.TxnRequest{Compare: []*pb.Compare{nil}}, rpctypes.ErrGRPCEmptyKey},
		"nil operation":        {&pb.TxnRequest{Failure: []*pb.RequestOp{nil}}, rpctypes.ErrGRPCKeyNotFound},
		"nil put":              {txnOf((*pb.PutRequest)(nil)), rpctypes.ErrGRPCEmptyKey},
		"delete without a key": {txnOf(&pb.DeleteRangeRequest{}), rpctypes.ErrGRPCEmptyKey},
		"unknown order":        {txnOf(&pb.RangeRequest{Key: keyA, SortOrder: 3}), rpctypes.ErrGRPCInvalidSortOption},
		"ignored value":        {txnOf(&pb.PutRequest{Key: keyA, Value: keyA, IgnoreValue: true}), rpctypes.ErrGRPCValueProvided},
		"ignored lease":        {txnOf(&pb.PutRequest{Key: keyA, Lease: 1, IgnoreLease: true}), rpctypes.ErrGRPCLeaseProvided},
		"long key":             {txnOf(&pb.PutRequest{Key: make([]byte, MaxKeyBytes+1)}), errKeyTooLong},
		"shape first":          {txnOf(put, put, &pb.PutRequest{}), rpctypes.ErrGRPCEmptyKey},
		"delete to the end":    {txnOf(put, toTheEnd), rpctypes.ErrGRPCDuplicateKey},
		"later sibling":        {txnOf(txnOf(put), txnOf(toTheEnd)), rpctypes.ErrGRPCDuplicateKey},
		"two branches":         {txnOf(get, &pb.TxnRequest{Success: opsOf(put), Failure: opsOf(toTheEnd)}), nil},
	} {
		if err := CheckTxn(c.txn, 4); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
	for depth, ok := range map[int]bool{maxDepth: true, maxDepth + 1: false} {
		_, err := Codec{}.Decode(Codec{}.Append(nil, Command{Op: nested(depth)}, envelope.ID{}))
		if rejection := CheckTxn(nested(depth), math.MaxInt); (err == nil) != ok || (rejection == nil) != ok {
			t.Errorf("at depth %d decoding gives %v, and the check %v", depth, err, rejection)
		}
	}
}

func TestReadOnly(t *testing.T) {
	get, local := &pb.RangeRequest{Key: keyA}, &pb.RangeRequest{Key: keyA, Serializable: true}
	for want, txn := range map[[3]bool]*pb.TxnRequest{
		{true, true, false}:   txnOf(local, txnOf(local)),
		{true, false, false}:  txnOf(local, txnOf(get)),
		{false, false, false}: txnOf(local, &pb.DeleteRangeRequest{Key: keyA}),
		{false, false, true}:  {Failure: opsOf(txnOf(&pb.PutRequest{Key: keyA}))},
	} {
		if readOnly, serializable := ReadOnly(txn); [3]bool{readOnly, serializable, HasPuts(txn)} != want {
			t.Errorf("%v: read-only, serializable and puts are not %v", txn, want)
		}
	}
	if _, serializable := ReadOnly(&pb.TxnRequest{Compare: []*pb.Compare{{Key: keyA}}}); serializable {
		t.Error("compares alone may be stale")
	}
}

// encodings has each kind of operation with its bytes after the envelope. Logs keep them for ever.
var encodings = []struct {
	op  any
	hex string
}{
	{nil, "00"},
	{&pb.PutRequest{Key: keyA, Value: keyB, Lease: -1, PrevKv: true}, "01 01 01 0161 0162"},
	{&pb.DeleteRangeRequest{Key: keyA, RangeEnd: keyC}, "02 00 0161 0163"},
	{&pb.TxnRequest{
		Compare: []*pb.Compare{{Key: keyA, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: 3}}},
		Success: opsOf(&pb.PutRequest{Key: keyA, IgnoreLease: true}),
		Failure: opsOf(txnOf(&pb.RangeRequest{Key: keyC, Revision: 1})),
	}, "03 01 000406 0161 00 00  01 01 04 00 0161 00  01 03 00 01 0402 00"},
	{&pb.CompactionRequest{Revision: 2}, "05 04"},
	{&pb.LeaseGrantRequest{ID: -1, TTL: 2}, "06 01 04"},
	{&pb.LeaseRevokeRequest{ID: -1}, "07 01"},
	{KeepAlive{1, -1}, "08 02 02 01"},
	{&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 3, Alarm: pb.AlarmType_CORRUPT}, "09 02 06 04"},
}

func encoded(op any) []byte {
	c := Command{Envelope: envelope.Envelope{Step: 5}, Op: op, time: 6}
	return Codec{}.Append(nil, c, envelope.ID{Origin: 1, Boot: 2, Seq: 4, Settled: 3})
}

func TestEncodingIsStable(t *testing.T) {
	for _, c := range encodings {
		b := encoded(c.op)
		if got, want := hex.EncodeToString(b), "0101020403000a0c"+strings.ReplaceAll(c.hex, " ", ""); got != want {
			t.Errorf("%T is %s, want %s", c.op, got, want)
		}
		for _, bad := range [][]byte{b[:len(b)-1], append(b[:len(b):len(b)], 0), append([]byte{2}, b[1:]...), append(b[:8:8], 99)} {
			if _, err := (Codec{}).Decode(bad); err == nil {
				t.Errorf("%x was decoded", bad)
			}
		}
	}
}

// FuzzCommand checks that what can be decoded survives another encoding, and can be applied and flushed.
func FuzzCommand(f *testing.F) {
	for _, c := range encodings {
		f.Add(encoded(c.op))
	}
	f.Add(encoded(txnOf(&pb.PutRequest{Key: keyA}, &pb.PutRequest{Key: keyA}, nil)))
	options := small
	options.FlushInterval = 1
	r := newReplica(f, options, tiny)
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := Codec{}.Decode(bytes.Clone(b))
		if err != nil {
			return
		}
		once := Codec{}.Append(nil, c, c.ID)
		again := must(Codec{}.Decode(once))
		if twice := (Codec{}).Append(nil, again, again.ID); !bytes.Equal(once, twice) {
			t.Errorf("%x became %x", once, twice)
		}
		c.Origin = 0
		_, at := r.Position()
		must(r.ApplyEntry(at+1, []Command{c}, nil))
		must(r.Range(t.Context(), everything, nil))
	})
}
