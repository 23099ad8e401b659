package flat

import (
	"io/fs"
	"path/filepath"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/store/envelope"
)

// The journal has several parts, and is replaced. A flush still writes only what has changed.
func TestManyLeases(t *testing.T) {
	if testing.Short() {
		t.Skip("it grants 100,000 leases")
	}
	r, other := newSmall(t), newSmall(t)
	ids := make(KeepAlive, 100_000)
	for i := range ids {
		ids[i] = int64(i + 1)
		r.do(&pb.LeaseGrantRequest{ID: ids[i], TTL: 1})
	}
	for range 3 {
		r.ok(r.Flush())
		r.do(ids)
	}
	r.powerCut(func() bool { return true })
	r.restart()
	before := r.leases.journalBytes
	r.advance(envelope.Tick)
	r.do(ids[:1])
	r.restart()
	if grown := r.leases.journalBytes - before; grown > usualLeaseBytes || len(r.engine.Checkpoint().Record) > 200 {
		t.Errorf("one keep-alive has changed the journal by %d bytes", grown)
	}
	other.restoreFrom(r)
	other.log = r.log
	for range 4 {
		other.advance(envelope.Tick)
	}
	if left := other.Stats().Leases; left != int64(len(ids)-defaultLimits.expired) || !other.Overdue() {
		t.Errorf("the first advance past the deadline leaves %d leases", left)
	}
}

// Readers see all keys of a large deletion or none, while it is applied and flushed.
func TestLargeDeletionIsAtomic(t *testing.T) {
	r := newSmall(t)
	const keys = 3000
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 5})
	for _, op := range []any{&pb.DeleteRangeRequest{Key: filled, RangeEnd: filledEnd}, &pb.LeaseRevokeRequest{ID: 1}} {
		r.fill(keys, 1, 1)
		before, done := r.Revision(), make(chan struct{})
		var readers sync.WaitGroup
		for _, revision := range []int64{0, before} {
			readers.Go(func() {
				for last := false; !last; {
					select {
					case <-done:
						last = true
					default:
					}
					resp := must(r.Range(t.Context(), &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, Revision: revision, CountOnly: true}, nil))
					if gone := revision == 0 && resp.Header.Revision > before; gone && resp.Count != 0 || !gone && resp.Count != keys {
						t.Errorf("%d keys at revision %d of %d", resp.Count, revision, resp.Header.Revision)
					}
				}
			})
		}
		result := r.do(op)
		err := r.Flush()
		close(done)
		readers.Wait()
		r.ok(err)
		r.do(&pb.CompactionRequest{Revision: before + 1})
		events := must(r.history(EventQuery{Key: filled, RangeEnd: filledEnd, From: before + 1}))
		if result.Revision != before+1 || result.Events != nil || len(events) != keys {
			t.Errorf("%T: revision %d after %d, with %d events in the history", op, result.Revision, before, len(events))
		}
	}
}

// A scan beyond the range cache merges the purges with the other versions, a chunk at a time.
func TestScanOverPurges(t *testing.T) {
	o := small
	o.CacheBytes = 1
	r := newReplica(t, o, tiny)
	const keys = 1500
	r.fill(keys, 1, 0)
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 5})
	for i := 0; i < keys; i += 7 {
		r.put(string(numbered(i)), "", 1)
	}
	r.ok(r.Flush())
	counts := map[int64]int64{r.Revision(): keys}
	counts[r.do(&pb.LeaseRevokeRequest{ID: 1}).Revision] = keys - 215
	counts[r.do(&pb.DeleteRangeRequest{Key: numbered(7), RangeEnd: numbered(keys - 1)}).Revision] = 6 + 1
	for i := range int64(40) {
		r.put(string(numbered(10+int(i)*33)), "again", 0)
		counts[r.Revision()] = 8 + i
	}
	for range 2 {
		for revision, want := range counts {
			if got := must(r.Range(t.Context(), &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, Revision: revision, CountOnly: true}, nil)); got.Count != want {
				t.Fatalf("%d keys at revision %d, want %d", got.Count, revision, want)
			}
		}
		r.ok(r.Flush())
	}
}

func TestSpaceComesBackAfterCompaction(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for the background")
	}
	r := newSmall(t)
	valueLogBytes := func() (n int64) {
		_ = filepath.WalkDir(r.options.Dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".vlog" {
				return nil // a file may just have been deleted
			}
			if info, err := d.Info(); err == nil && info.Size() < 32<<20 { // the active log is sparse, and larger
				n += info.Size()
			}
			return nil
		})
		return n
	}
	r.fill(5000, 4096, 0)
	r.restart()
	full := valueLogBytes()
	deleted := r.do(&pb.DeleteRangeRequest{Key: filled, RangeEnd: filledEnd})
	if stats := r.Stats(); stats.LiveBytes != 0 || stats.HistoryBytes < 5000*4096 || full < 5000*4096 {
		t.Fatalf("before the compaction: %+v, and %d bytes of values", stats, full)
	}
	r.do(&pb.CompactionRequest{Revision: deleted.Revision})
	if stats := r.Stats(); stats.HistoryBytes != 0 {
		t.Errorf("after the compaction: %+v", stats)
	}
	poll.Until(t, "a tenth of the value logs is left", func() bool { return valueLogBytes() <= full/10 })
}
