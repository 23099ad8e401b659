package flatwatch

import (
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
)

// replica is a store and its hub, put together as a member does.
type replica struct {
	*Hub
	raftIndex uint64
}

func newReplica(t testing.TB, tailBytes int) *replica {
	t.Helper()
	s, err := flat.Open(store.Options{Dir: t.TempDir(), Groups: 1, MemoryBytes: 64 << 20, Logger: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return &replica{Hub: New(s, tailBytes)}
}

// apply applies ops as one log entry, and does not publish it.
func (r *replica) apply(ops ...any) []flat.Result {
	commands, results := make([]flat.Command, len(ops)), make([]flat.Result, len(ops))
	for i, op := range ops {
		commands[i].Op = op
	}
	r.raftIndex++
	results, err := r.store.ApplyEntry(r.raftIndex, commands, results[:0])
	if err != nil {
		panic(err)
	}
	for _, result := range results {
		if result.Err != nil {
			panic(result.Err)
		}
	}
	return results
}

// commit applies and publishes ops.
func (r *replica) commit(ops ...any) { r.Publish(r.apply(ops...)) }

func put(key, value string) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: []byte(value)}
}

func remove(key, end string) *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
}

// putAll returns a transaction that gives value to keys.
func putAll(value string, keys ...string) *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	for _, key := range keys {
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put(key, value)}})
	}
	return txn
}

// numbered returns n keys with a prefix, ascending.
func numbered(prefix string, n int) []string {
	keys := make([]string, n)
	for i := range keys {
		keys[i] = fmt.Sprintf("%s%06d", prefix, i)
	}
	return keys
}

func (r *replica) mustWatch(t testing.TB, request *pb.WatchCreateRequest) v3kv.Watcher {
	t.Helper()
	w, err := r.Watch(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return w
}

// wakeFlag is a Waker that remembers its call.
type wakeFlag struct{ atomic.Bool }

func (f *wakeFlag) Wake() { f.Store(true) }

// drain polls w for as long as it asks for that.
func drain(w v3kv.Watcher) (events []*mvccpb.Event, err error) {
	for {
		var again wakeFlag
		if events, err = w.Poll(events, math.MaxInt64, &again); err != nil || !again.Load() {
			return events, err
		}
	}
}

// show writes an event as "revision type key=value", and "<previous value" if it has one.
func show(e *mvccpb.Event) string {
	text := fmt.Sprintf("%d %v %s=%s", e.Kv.ModRevision, e.Type, e.Kv.Key, e.Kv.Value)
	if e.PrevKv != nil {
		text += "<" + string(e.PrevKv.Value)
	}
	return text
}

func expect(t *testing.T, w v3kv.Watcher, want ...string) {
	t.Helper()
	events, err := drain(w)
	var got []string
	for _, e := range events {
		got = append(got, show(e))
	}
	if err != nil || strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Fatalf("got %.60q and the error %v, want %.60q", got, err, want)
	}
}
