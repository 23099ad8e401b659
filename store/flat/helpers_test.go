package flat

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
)

// replica is a store with its raft log.
type replica struct {
	*Store
	t       testing.TB
	options store.Options
	limits  limits
	log     [][]byte // one command for each entry
	now     time.Time
	last    Result
}

// newReplica returns a replica that flushes only when it is told to, or has much to flush.
func newReplica(t testing.TB, o store.Options, l limits) *replica {
	if o.Dir == "" {
		o.Dir = t.TempDir()
	}
	if o.FlushInterval == 0 {
		o.FlushInterval = time.Hour
	}
	r := &replica{t: t, options: o, limits: l, now: time.Unix(1e9, 0)}
	r.open()
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// small has the least buffers, which are the quickest to set up.
var small = store.Options{MemoryBytes: 32 << 20}

func newSmall(t testing.TB) *replica { return newReplica(t, small, defaultLimits) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (r *replica) ok(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// open opens the store and replays the log.
func (r *replica) open() {
	r.Store = must(open(r.options, r.limits))
	r.catchUp()
}

func (r *replica) catchUp() {
	for _, at := r.Position(); at < uint64(len(r.log)); at++ {
		r.last = must(r.ApplyEntry(at+1, []Command{must(Codec{}.Decode(r.log[at]))}, nil))[0]
	}
}

// restart closes the store, verifies it and opens it again.
func (r *replica) restart() {
	r.t.Helper()
	r.ok(r.Close())
	_, err := verify(r.options, r.limits)
	r.ok(err)
	r.open()
}

// powerCut restarts after a flush that has written only some of its entries.
func (r *replica) powerCut(keep func() bool) {
	r.ok(r.engine.SimulatePowerCut(keep))
	_ = r.Close()
	r.open()
}

func (r *replica) restoreFrom(other *replica) {
	var b bytes.Buffer
	snap := must(other.Snapshot())
	defer snap.Close()
	r.ok(snap.WriteTo(&b, nil))
	r.ok(r.Restore(&b, nil))
}

func (r *replica) propose(c Command) (Result, error) {
	r.log = append(r.log, Codec{Now: func() time.Time { return r.now }}.Append(nil, c, c.ID))
	r.catchUp()
	return r.last, nil
}

// do applies an operation, which must not be rejected.
func (r *replica) do(op any) Result {
	r.t.Helper()
	result, _ := r.propose(Command{Op: op})
	r.ok(result.Err)
	return result
}

func (r *replica) put(key, value string, lease int64) {
	r.t.Helper()
	r.do(&pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: lease})
}

func (r *replica) advance(step time.Duration) Result {
	clock, _ := r.Clock()
	return must(r.propose(Command{Envelope: envelope.Envelope{Clock: clock, Step: int64(step)}}))
}

// fill puts n keys below /k/, 128 in a revision.
func (r *replica) fill(n, valueBytes int, lease int64) {
	value := bytes.Repeat([]byte("v"), valueBytes)
	for i := 0; i < n; {
		var txn pb.TxnRequest
		for ; i < n && len(txn.Success) < 128; i++ {
			txn.Success = append(txn.Success, opOf(&pb.PutRequest{Key: numbered(i), Value: value, Lease: lease}))
		}
		r.do(&txn)
		r.log[len(r.log)-1] = nil // never replayed
	}
	r.ok(r.Flush())
}

func numbered(i int) []byte { return fmt.Appendf(nil, "/k/%08d", i) }

var filled, filledEnd = []byte("/k/"), []byte("/k0")

// history reads all pages of a query.
func (r *replica) history(q EventQuery) (all []*mvccpb.Event, err error) {
	for first := true; first || q.From <= r.Revision(); first = false {
		var events []*mvccpb.Event
		if events, q.From, err = r.Events(q); err != nil {
			return nil, err
		}
		all = append(all, events...)
	}
	return all, nil
}

func opOf(request any) *pb.RequestOp {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
	case *pb.PutRequest:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: r}}
	case *pb.DeleteRangeRequest:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}}
	case *pb.TxnRequest:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: r}}
	}
	return &pb.RequestOp{}
}

func opsOf(requests ...any) (ops []*pb.RequestOp) {
	for _, r := range requests {
		ops = append(ops, opOf(r))
	}
	return ops
}

// same fails the test unless two outcomes of a request are equal.
func same(t testing.TB, request any, got proto.Message, err error, want proto.Message, wantErr error) {
	t.Helper()
	if !errors.Is(err, wantErr) || err == nil && !proto.Equal(got, want) {
		t.Fatalf("%T %.2000v\n got %.2000v, %v\nwant %.2000v, %v", request, request, got, err, want, wantErr)
	}
}

func eventsOf(events []*mvccpb.Event) proto.Message { return &pb.WatchResponse{Events: events} }
