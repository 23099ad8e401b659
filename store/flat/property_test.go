package flat

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
)

var seeds = flag.Int("seeds", 3, "runs of TestAgainstModel without -short")

// tiny makes a few keys take the paths that otherwise need thousands.
var tiny = limits{events: 6, purge: 3, expired: 3, list: 12, piece: 600, span: 36, recent: 300, missed: 2, block: 8, blockBytes: 250, batch: 4}

// TestAgainstModel gives random requests to a store and to the model. The store suffers restarts, power
// cuts and snapshots. Another one, with other caches, applies the same log undisturbed.
func TestAgainstModel(t *testing.T) {
	n, steps := *seeds, 1000
	if testing.Short() {
		n, steps = 2, 500
	}
	for seed := range uint64(n) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			options := [2]store.Options{small, small}
			options[seed%2].CacheBytes = []int64{12 << 10, 1}[seed/2%2]
			w := world{
				Rand: rand.New(rand.NewPCG(seed, 1)), t: t, model: newModel(),
				r: newReplica(t, options[0], tiny), calm: newReplica(t, options[1], tiny),
			}
			for range steps {
				w.step()
			}
			w.r.restart()
			w.compare()
		})
	}
}

type world struct {
	*rand.Rand
	t       *testing.T
	model   *model
	r, calm *replica
}

func (w *world) chance(n int) bool { return w.IntN(n) == 0 }

func (w *world) key() []byte {
	return append([]byte{"ab\xff"[w.IntN(3)]}, []string{"", "\x00", "/1", "/2", "/3", "/4", "/44", "\xff"}[w.IntN(8)]...)
}

func (w *world) end(key []byte) []byte {
	return [][]byte{nil, nil, nil, {0}, w.key(), {key[0] + 1}}[w.IntN(6)]
}

func (w *world) value() []byte {
	return bytes.Repeat([]byte{byte(w.IntN(3))}, []int{0, 1, 1, 1, inlineBytes, inlineBytes + 1, 1200, 5000}[w.IntN(8)])
}

func (w *world) lease() int64 { return []int64{-1, -2, 1, 2, 3}[w.IntN(5)] }

// revision is mostly one that can be read.
func (w *world) revision() int64 {
	low := max(w.model.compacted-1, 0)
	return low + w.Int64N(w.model.revision()+2-low)
}

func (w *world) sometimes(n int, value int64) int64 {
	if w.chance(n) {
		return value
	}
	return 0
}

func (w *world) rangeRequest() *pb.RangeRequest {
	key := w.key()
	return &pb.RangeRequest{
		Key: key, RangeEnd: w.end(key), Revision: w.sometimes(2, w.revision()), Limit: w.sometimes(2, w.Int64N(5)-1),
		KeysOnly: w.chance(5), CountOnly: w.chance(9),
		SortOrder:      pb.RangeRequest_SortOrder(w.sometimes(3, w.Int64N(3))),
		SortTarget:     pb.RangeRequest_SortTarget(w.sometimes(3, w.Int64N(5))),
		MinModRevision: w.sometimes(12, w.revision()), MaxModRevision: w.sometimes(12, w.revision()),
		MinCreateRevision: w.sometimes(12, w.revision()), MaxCreateRevision: w.sometimes(12, w.revision()),
	}
}

func (w *world) putRequest() *pb.PutRequest {
	r := &pb.PutRequest{Key: w.key(), PrevKv: w.chance(2), IgnoreValue: w.chance(12), IgnoreLease: w.chance(12)}
	if !r.IgnoreValue {
		r.Value = w.value()
	}
	if !r.IgnoreLease {
		r.Lease = w.sometimes(2, w.lease())
	}
	return r
}

func (w *world) deleteRequest() *pb.DeleteRangeRequest {
	key := w.key()
	return &pb.DeleteRangeRequest{Key: key, RangeEnd: w.end(key), PrevKv: w.chance(2)}
}

func (w *world) txnRequest(depth int) *pb.TxnRequest {
	r := new(pb.TxnRequest)
	for range w.IntN(3) {
		c := &pb.Compare{Key: w.key(), Result: pb.Compare_CompareResult(w.IntN(4)), Target: pb.Compare_CompareTarget(w.IntN(5))}
		switch c.RangeEnd = w.end(c.Key); int64(c.Target) + w.sometimes(8, 1) {
		case 0:
			c.TargetUnion = &pb.Compare_Version{Version: w.Int64N(3)}
		case 1:
			c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: w.revision()}
		case 2:
			c.TargetUnion = &pb.Compare_ModRevision{ModRevision: w.revision()}
		case 3:
			c.TargetUnion = &pb.Compare_Value{Value: w.value()}
		case 4:
			c.TargetUnion = &pb.Compare_Lease{Lease: w.lease()}
		}
		r.Compare = append(r.Compare, c)
	}
	for _, ops := range []*[]*pb.RequestOp{&r.Success, &r.Failure} {
		for range w.IntN(5) {
			op := []any{w.rangeRequest(), w.rangeRequest(), w.putRequest(), w.putRequest(), w.deleteRequest()}[w.IntN(5)]
			if depth < 2 && w.chance(7) {
				op = w.txnRequest(depth + 1)
			}
			*ops = append(*ops, opOf(op))
		}
	}
	return r
}

func (w *world) step() {
	m, before := w.model, w.model.revision()
	w.r.WantPrevious(true)
	w.r.last = Result{}
	switch n := w.IntN(100); {
	case n < 60:
		w.write(n)
	case n < 97:
		w.leaseCommand(n - 60)
	default:
		r, want := &pb.CompactionRequest{Revision: w.revision()}, error(nil)
		if r.Revision <= m.compacted {
			want = rpctypes.ErrGRPCCompacted
		} else if r.Revision > m.revision() {
			want = rpctypes.ErrGRPCFutureRev
		} else {
			m.compacted = r.Revision
		}
		w.command(r, want)
	}
	got, events := w.r.last, slices.Concat(m.events[before+1:]...)
	if got.Changed != (len(events) > 0) || w.r.Revision() != m.revision() || w.r.Compacted() != m.compacted {
		w.t.Fatalf("%+v after revision %d, want %d", got, before, m.revision())
	}
	if len(events) > tiny.events {
		events = nil
	}
	same(w.t, "events", eventsOf(got.Events), nil, eventsOf(events), nil)
	w.calm.log = w.r.log
	w.calm.catchUp()
	w.disturb()
	w.compare()
}

func (w *world) command(op any, want error) Result {
	result := must(w.r.propose(Command{Op: op}))
	same(w.t, op, nil, result.Err, nil, want)
	return result
}

func (w *world) write(n int) {
	m := w.model
	var request any
	var got, want proto.Message
	var err error
	wantErr := m.write(func() (wantErr error) {
		switch {
		case n < 38:
			r := w.putRequest()
			got, err = w.r.Put(r, w.r.propose)
			want, wantErr = m.put(r)
			request = r
		case n < 41:
			r := w.deleteRequest()
			got, err = w.r.DeleteRange(r, w.r.propose, nil)
			request, want = r, m.deleteRange(r)
		default:
			r := w.txnRequest(0)
			got, err = w.r.Txn(r, 128, w.r.propose, nil)
			if request = r; hasDuplicate(r) {
				return rpctypes.ErrGRPCDuplicateKey
			}
			resp, wantErr := m.txn(r)
			if wantErr != nil {
				return wantErr
			}
			want, resp.Header = resp, m.header()
		}
		return wantErr
	})
	same(w.t, request, got, err, want, wantErr)
}

func (w *world) leaseCommand(n int) {
	m, id := w.model, w.lease()
	l, exists := m.leases[id]
	switch {
	case n < 10 && exists:
		w.command(&pb.LeaseGrantRequest{ID: id, TTL: 5}, rpctypes.ErrGRPCLeaseExist)
	case n < 10:
		m.renew(id, 1+w.Int64N(3))
		w.command(&pb.LeaseGrantRequest{ID: id, TTL: m.leases[id].ttl}, nil)
	case n < 11 && exists:
		m.revoke(id)
		w.command(&pb.LeaseRevokeRequest{ID: id}, nil)
	case n < 11:
		w.command(&pb.LeaseRevokeRequest{ID: id}, rpctypes.ErrGRPCLeaseNotFound)
	case n < 20:
		if exists {
			m.renew(id, l.ttl)
		}
		// So many states make the journal long enough to be replaced.
		ids := append(slices.Repeat(KeepAlive{id}, 1+int(w.sometimes(8, 900))), 99)
		if ttls := w.command(ids, nil).TTLs; ttls[0] != l.ttl || ttls[len(ids)-1] != 0 {
			w.t.Fatalf("a keep-alive of %+v gave %v", l, ttls)
		}
	default:
		step := envelope.Tick / time.Duration(1+w.IntN(2))
		if w.r.advance(step); w.r.Overdue() != m.advance(step, tiny.expired) {
			w.t.Fatalf("Overdue is %v", w.r.Overdue())
		}
	}
}

func (w *world) disturb() {
	switch n := w.IntN(600); {
	case n < 1:
		w.r.restart()
	case n < 4:
		w.r.powerCut(func() bool { return !w.chance(3) })
	case n < 5:
		w.r.restoreFrom(w.calm)
	case n < 6:
		must(w.r.Reclaim(store.ReclaimOptions{MaxIndex: 1 << 60}))
	case n < 20:
		w.r.ok(w.r.Flush())
	case n < 25:
		w.r.ok(w.calm.Flush())
	case n < 28:
		runtime.GC() // drops the sorted changes
	}
}

// compare reads from both stores and the model.
func (w *world) compare() {
	m, t := w.model, w.t
	present := m.states[m.revision()]
	for _, r := range []*replica{w.r, w.calm} {
		request := w.rangeRequest()
		got, err := r.Range(context.Background(), request, nil)
		want, wantErr := m.read(request, present)
		same(t, request, got, err, want, wantErr)

		q := EventQuery{Key: w.key(), From: max(w.revision(), m.revision()-30), PrevKV: w.chance(2), MaxBytes: w.IntN(2000)}
		q.RangeEnd = w.end(q.Key)
		events, err := r.history(q)
		wantEvents, wantErr := m.history(q)
		same(t, q, eventsOf(events), err, eventsOf(wantEvents), wantErr)

		id := w.lease()
		ttl := &pb.LeaseTimeToLiveResponse{Header: m.header(), ID: id, TTL: -1}
		if l, ok := m.leases[id]; ok {
			ttl.GrantedTTL, ttl.TTL = l.ttl, int64(max(l.ends-m.clock-envelope.Tick-1, 0)/time.Second)
			for _, kv := range m.leasedKeys(id) {
				ttl.Keys = append(ttl.Keys, kv.Key)
			}
		}
		same(t, id, must(r.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: id, Keys: true}, 0)), nil, ttl, nil)
		if !slices.EqualFunc(r.Leases().Leases, m.queue(), func(l *pb.LeaseStatus, id int64) bool { return l.ID == id }) {
			t.Fatalf("leases %v, want %v", r.Leases(), m.queue())
		}
	}
	if a, b := w.r.engine.Head(), w.calm.engine.Head(); a != b || a.keys != int64(len(present)) {
		t.Fatalf("with %d keys the replicas have\n%+v\n%+v", len(present), a, b)
	}
	if revision := w.revision(); w.chance(10) {
		a, err := w.r.HashKV(revision, nil)
		b, wantErr := w.calm.HashKV(revision, nil)
		same(t, "HashKV", a, err, b, wantErr)
	}
	w.r.ok(errors.Join(w.r.Err(), w.calm.Err()))
}
