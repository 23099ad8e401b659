package flat

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store"
)

func newForBenchmark(b *testing.B) *replica {
	return newReplica(b, store.Options{FlushInterval: store.DefaultFlushInterval}, defaultLimits)
}

func bySize(b *testing.B, run func(b *testing.B, r *replica, size int)) {
	for _, size := range []int{100, 4096} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			b.ReportAllocs()
			run(b, newForBenchmark(b), size)
		})
	}
}

func BenchmarkPut(b *testing.B) {
	bySize(b, func(b *testing.B, r *replica, size int) {
		value := bytes.Repeat([]byte("v"), size)
		var entries [][]byte
		for i := range 10_000 {
			entries = append(entries, Codec{}.Append(nil, Command{Op: &pb.PutRequest{Key: numbered(i), Value: value}}, Command{}.ID))
		}
		var results []Result
		for i := uint64(1); b.Loop(); i++ {
			results = must(r.ApplyEntry(i, []Command{must(Codec{}.Decode(entries[i*7919%10_000]))}, results[:0]))
		}
	})
}

func BenchmarkRange(b *testing.B) {
	bySize(b, func(b *testing.B, r *replica, size int) {
		r.fill(20_000, size, 0)
		for _, c := range []struct {
			name    string
			request *pb.RangeRequest
		}{
			{"get", &pb.RangeRequest{Key: numbered(500)}},
			{"list100", &pb.RangeRequest{Key: numbered(500), RangeEnd: numbered(600)}},
			{"count20000", &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, CountOnly: true}},
		} {
			b.Run(c.name, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					must(r.Range(b.Context(), c.request, nil))
				}
			})
		}
	})
}

// BenchmarkDeleteMany measures how long other writes wait: for the deletion of 100,000 keys, and at most
// for one of the puts while it is flushed.
func BenchmarkDeleteMany(b *testing.B) {
	for name, op := range map[string]any{"range": &pb.DeleteRangeRequest{Key: filled, RangeEnd: filledEnd}, "lease": &pb.LeaseRevokeRequest{ID: 1}} {
		b.Run(name, func(b *testing.B) {
			bySize(b, func(b *testing.B, r *replica, size int) {
				var worst time.Duration
				for b.Loop() {
					b.StopTimer()
					must(r.propose(Command{Op: &pb.LeaseGrantRequest{ID: 1, TTL: 60}})) // it may exist
					r.fill(100_000, size, map[string]int64{"lease": 1}[name])
					b.StartTimer()
					deleted := r.do(op)
					b.StopTimer()
					for _, at := r.Position(); r.Applied() < at; time.Sleep(time.Millisecond) {
						start := time.Now()
						r.put("other", "v", 0)
						worst = max(worst, time.Since(start))
					}
					r.do(&pb.CompactionRequest{Revision: deleted.Revision})
					must(r.Reclaim(store.ReclaimOptions{}))
					b.StartTimer()
				}
				b.ReportMetric(worst.Seconds()*1000, "worst-put-ms")
			})
		})
	}
}
