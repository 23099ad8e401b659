package flat

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func (r *replica) trim(revision int64) { r.do(must(r.PlanTrim(revision, "test", nil))) }

// TestResumeAgainstModel checks that a query from below a Trim gets all its events or an error. With a cover
// that has room for all keys, the error must also have a cause.
func TestResumeAgainstModel(t *testing.T) {
	for seed, coverBytes := range []int{1 << 20, 80, 30} {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			l := tiny
			l.deleted = coverBytes
			w := resumeWorld{exact: seed == 0, world: world{
				Rand: rand.New(rand.NewPCG(uint64(seed), 2)), t: t, model: newModel(), r: newReplica(t, small, l), calm: newReplica(t, small, l),
			}}
			for range 1000 {
				w.change()
				w.calm.log = w.r.log
				w.calm.catchUp()
				w.disturb()
				for range 10 {
					w.resume()
				}
			}
			if w.r.restart(); w.resumed < 100 || w.r.engine.Head() != w.calm.engine.Head() {
				t.Errorf("%d queries have resumed, and the replicas have\n%+v\n%+v", w.resumed, w.r.engine.Head(), w.calm.engine.Head())
			}
		})
	}
}

type resumeWorld struct {
	world
	exact    bool
	planned  Trim  // other commands come between a plan and its entry
	explicit int64 // the last compaction by a client
	resumed  int
}

func (w *resumeWorld) change() {
	m := w.model
	revision := max(m.revision()-w.Int64N(4), 1)
	switch n := w.IntN(100); {
	case n < 60:
		w.write(n)
	case n < 75:
		w.leaseCommand(w.IntN(37))
	case revision <= m.compacted:
	case n < 77:
		w.command(&pb.CompactionRequest{Revision: revision}, nil)
		m.compacted, w.explicit = revision, revision
	case w.planned.Revision <= max(m.compacted, 0):
		w.planned = must(w.r.PlanTrim(revision, "test", nil))
	default:
		w.command(w.planned, nil)
		m.compacted = w.planned.Revision
	}
}

func (w *resumeWorld) resume() {
	m := w.model
	q := EventQuery{Key: w.key(), From: max(m.compacted-1-w.Int64N(12), 1), PrevKV: w.chance(2), NoPut: w.chance(4)}
	q.RangeEnd = w.end(q.Key)
	if q.From >= m.compacted {
		return
	}
	unwanted := func(e *mvccpb.Event) bool {
		return !within(e.Kv.Key, q.Key, q.RangeEnd) || q.NoPut && e.Type == mvccpb.Event_PUT
	}
	missed := q.From < w.explicit || len(slices.DeleteFunc(slices.Concat(m.events[q.From+1:m.compacted+1]...), unwanted)) > 0
	got, err := w.r.history(q)
	if missed || err != nil && !w.exact {
		same(w.t, q, nil, err, nil, rpctypes.ErrGRPCCompacted)
		return
	}
	var want []*mvccpb.Event
	for _, e := range m.events[q.From] {
		want = append(want, &mvccpb.Event{Type: e.Type, Kv: e.Kv})
	}
	slices.SortFunc(want, func(a, b *mvccpb.Event) int { return bytes.Compare(a.Kv.Key, b.Kv.Key) })
	rest := q
	rest.From = m.compacted
	want = append(want, must(m.history(rest))...)
	same(w.t, q, eventsOf(slices.DeleteFunc(got, unwanted)), err, eventsOf(slices.DeleteFunc(want, unwanted)), nil)
	w.resumed++
}

func TestQuietRangesResumeAmongManyDeletions(t *testing.T) {
	r := newSmall(t)
	long := "/long/" + strings.Repeat("x", 2*deletionKeyBytes)
	r.put(long, "v", 0)
	r.put("/jobs/5", "the leader", 0)
	r.fill(200, 1, 0)
	from := r.Revision() + 1
	for round := range 50 {
		var puts []any
		for i := range 128 {
			puts = append(puts, &pb.PutRequest{Key: fmt.Appendf(nil, "/%s/%d-%d", []string{"jobs", "locks"}[i%2], i, round)})
		}
		r.do(txnOf(puts...))
		r.do(txnOf(
			&pb.DeleteRangeRequest{Key: []byte("/jobs/"), RangeEnd: []byte("/jobs/5")},
			&pb.DeleteRangeRequest{Key: []byte("/jobs/5\x00"), RangeEnd: []byte("/jobs0")},
			&pb.DeleteRangeRequest{Key: []byte("/locks/"), RangeEnd: []byte("/locks0")},
			&pb.DeleteRangeRequest{Key: []byte(long)},
		))
		if round == 40 || round == 49 {
			r.trim(r.Revision())
		}
	}
	if size := len(r.engine.Head().deleted); size > defaultLimits.deleted {
		t.Errorf("the cover has %d bytes", size)
	}
	expect := func(key, end string, want error) {
		t.Helper()
		if events, err := r.history(EventQuery{Key: []byte(key), RangeEnd: []byte(end), From: from}); !errors.Is(err, want) || len(events) > 0 {
			t.Errorf("%.20s: %d events and %v, want %v", key, len(events), err, want)
		}
	}
	expect("/jobs/5", "", nil)
	expect("/leader/", "/leader0", nil)
	expect("/k/", "/k0", nil)
	expect("/locks/1-1", "", rpctypes.ErrGRPCCompacted)
	expect(long, "", rpctypes.ErrGRPCCompacted)
	if _, ok := r.events.newest.get(recordsOf(filled, filledEnd), r.Compacted()); !ok {
		t.Error("each watcher of a large range would read it again")
	}
	r.put(string(numbered(7)), "v", 0)
	r.trim(r.Revision())
	expect("/k/", "/k0", rpctypes.ErrGRPCCompacted)
}
