package flat

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// counted returns the count of a range, and how many records that has read.
func (r *replica) counted(request *pb.RangeRequest) (count int64, read int) {
	rd := reader{view: view{ctx: context.Background()}}
	at := must(r.viewAt(&rd.view, request.Revision))
	defer rd.Release()
	return must(rd.read(request, at, nil)).Count, rd.scanned
}

// TestCountsAgainstModel has many more keys than TestAgainstModel, so that spans are cut, joined and replaced.
func TestCountsAgainstModel(t *testing.T) {
	for seed, span := range []int64{16, 4} {
		l := tiny
		l.span, l.recent, l.purge = span, 4<<10, 30
		w := world{Rand: rand.New(rand.NewPCG(uint64(seed), 3)), t: t, r: newReplica(t, small, l), calm: newReplica(t, small, l)}
		const universe = 600
		states, compacted := [][universe]bool{{}, {}}, 1
		for range 400 {
			present := states[len(states)-1]
			first := w.IntN(universe)
			end := min(universe, first+1+w.IntN(1<<w.IntN(9)))
			var txn pb.TxnRequest
			deletes := w.chance(3)
			for i := first; i < end; i++ {
				if present[i] = !deletes; !deletes {
					txn.Success = append(txn.Success, opOf(&pb.PutRequest{Key: numbered(i)}))
				}
			}
			if deletes {
				txn.Success = opsOf(&pb.DeleteRangeRequest{Key: numbered(first), RangeEnd: numbered(end)})
			}
			if w.r.do(&txn).Changed {
				states = append(states, present)
			}
			if revision := len(states) - 5; w.chance(40) && revision > compacted {
				compacted = revision
				w.r.do(&pb.CompactionRequest{Revision: int64(revision)})
			}
			w.calm.log = w.r.log
			w.calm.catchUp()
			w.disturb()
			for range 8 {
				revision, first := max(compacted, len(states)-1-w.IntN(1<<w.IntN(6))), w.IntN(universe)
				end := first + w.IntN(universe-first+1)
				request := &pb.RangeRequest{Key: numbered(first), RangeEnd: numbered(end), Revision: int64(revision), Limit: 2, CountOnly: w.chance(2)}
				if end == universe {
					request.RangeEnd = []byte{0}
				}
				want := len(slices.DeleteFunc(slices.Clone(states[revision][first:end]), func(exists bool) bool { return !exists }))
				if got, _ := w.r.counted(request); got != int64(want) {
					t.Fatalf("%v at revision %d: %d keys, want %d", request, len(states)-1, got, want)
				}
				if x := &w.r.counts; x.bytes != spanBytes(x.spans) || x.bytes > 2*span*x.keys+100 || x.recentBytes > l.recent {
					t.Fatalf("for %d keys the index has %d bytes of spans and %d of changes", x.keys, x.bytes, x.recentBytes)
				}
			}
		}
	}
}

func TestCountReadsOnlyTheEdges(t *testing.T) {
	r := newSmall(t)
	const keys, edges = 5000, 300
	r.fill(keys, 1, 0)
	expect := func(when string, request *pb.RangeRequest, want int64, most int) {
		t.Helper()
		if got, read := r.counted(request); got != want || read > most {
			t.Errorf("%s: a count of %d has read %d records, want %d from at most %d", when, got, read, want, most)
		}
	}
	all := &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, CountOnly: true}
	expect("at first", all, keys, keys+edges)
	expect("again", all, keys, 0)
	expect("a part", &pb.RangeRequest{Key: numbered(1001), RangeEnd: numbered(4002), CountOnly: true}, 3001, edges)
	expect("a page", &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, Limit: 10}, keys, edges)

	before := &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, CountOnly: true, Revision: r.Revision()}
	for i := 0; i < keys; i += 50 {
		r.put(string(numbered(i))+"+", "", 0)
	}
	expect("after writes", all, keys+100, 0)
	expect("before writes", before, keys, 0)

	before.Revision = r.Revision()
	r.do(&pb.DeleteRangeRequest{Key: numbered(2000), RangeEnd: numbered(3100)})
	expect("after a purge", all, keys+100-1122, 0)
	expect("before a purge", before, keys+100, 1122+edges)
}

// Bounds that clients choose stay in the index, and may be much longer than the keys.
func TestCountIndexIsBounded(t *testing.T) {
	r := newSmall(t)
	const keys = 3000
	r.fill(keys, 1, 0)
	for i := 0; i < keys; i += 200 {
		long := append(numbered(i), strings.Repeat("x", 2000)...)
		if got, _ := r.counted(&pb.RangeRequest{Key: long, RangeEnd: numbered(i + 200), CountOnly: true}); got != 199 || r.counts.bytes > 3*keys {
			t.Fatalf("a count of %d, with an index of %d bytes", got, r.counts.bytes)
		}
	}
}

// Each revision creates one key, so the count follows from the revision.
func TestCountsBesideWrites(t *testing.T) {
	l := defaultLimits
	l.span, l.recent = 16, 2<<10
	r := newReplica(t, small, l)
	done := make(chan struct{})
	var readers sync.WaitGroup
	for limit := range int64(2) {
		readers.Go(func() {
			for last := false; !last; {
				select {
				case <-done:
					last = true
				default:
				}
				resp := must(r.Range(t.Context(), &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, Limit: limit, CountOnly: limit == 0}, nil))
				if resp.Count != resp.Header.Revision-1 {
					t.Errorf("%d keys at revision %d", resp.Count, resp.Header.Revision)
					return
				}
			}
		})
	}
	for i := range 3000 {
		r.put(fmt.Sprint("/k/", i*7919%3001), "", 0)
	}
	close(done)
	readers.Wait()
}
