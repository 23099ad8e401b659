package flat

import (
	"math/rand/v2"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Old log entries depend on a sweep giving the results of compares that are evaluated one by one.
func TestSweepEqualsSingleCompares(t *testing.T) {
	t.Parallel()
	r, random := newSmall(t), rand.New(rand.NewPCG(1, 2))
	values := []string{"", "a", "b", strings.Repeat("b", 2*inlineBytes)}
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 5})
	for range 30 {
		r.put(string(numbered(random.IntN(25))), values[random.IntN(4)], random.Int64N(2))
	}
	var v view
	r.ok(r.viewHistory(&v))
	defer v.Release()
	for range 300 {
		request := new(pb.TxnRequest)
		for range 1 + random.IntN(40) {
			from, n := random.IntN(30), random.Int64N([]int64{3, 32}[random.IntN(2)])
			c := []*pb.Compare{
				{Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: n}},
				{Target: pb.Compare_CREATE, TargetUnion: &pb.Compare_CreateRevision{CreateRevision: n}},
				{Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: n}},
				{Target: pb.Compare_LEASE, TargetUnion: &pb.Compare_Lease{Lease: n}},
				{Target: pb.Compare_VALUE, TargetUnion: &pb.Compare_Value{Value: []byte(values[n%4])}},
				{Target: 9},
			}[random.IntN(6)]
			c.Result, c.Key = pb.Compare_CompareResult(random.IntN(5)), numbered(from)
			c.RangeEnd = [][]byte{nil, {0}, numbered(from + random.IntN(4)), numbered(random.IntN(30))}[random.IntN(4)]
			request.Compare = append(request.Compare, c)
		}
		swept := txn{view: v, request: &pb.TxnRequest{Failure: opsOf(request)}, compared: sweepAfter + 1}
		for _, c := range request.Compare {
			if got, want := swept.holds(c), (&txn{view: v}).holds(c); got != want {
				t.Fatalf("%v is %v in a sweep, and %v alone", c, got, want)
			}
		}
	}
}

func TestManyComparesOfLargeRanges(t *testing.T) {
	t.Parallel()
	const keys = 10_000
	r := newSmall(t)
	r.fill(keys, 1, 0)
	outer := new(pb.TxnRequest)
	for i := range 60 {
		inner := &pb.TxnRequest{Success: opsOf(&pb.PutRequest{Key: []byte{'x', byte(i)}})}
		for j := range 60 {
			inner.Compare = append(inner.Compare, &pb.Compare{Key: numbered(60*i + j), RangeEnd: filledEnd, Result: pb.Compare_GREATER})
		}
		outer.Success = append(outer.Success, opOf(inner))
	}
	if events := r.do(outer).Events; len(events) != 60 {
		t.Errorf("%d inner transactions have succeeded, want 60", len(events))
	}
	var v view
	r.ok(r.viewHistory(&v))
	defer v.Release()
	tx := txn{view: v, request: outer}
	r.ok(tx.txn(outer))
	if onePass := keys * (len(numbered(0)) + kvOverhead); tx.compared > sweepAfter+onePass {
		t.Errorf("the compares have read %d bytes one by one, where all keys have %d", tx.compared, onePass)
	}
}
