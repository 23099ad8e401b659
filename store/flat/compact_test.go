package flat

import (
	"math"
	"os"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/internal/stall"
)

// The compactor reads no versions, so it must not keep those from the time when it began its step.
func TestReclaimBesideSlowCompactor(t *testing.T) {
	t.Parallel()
	o := small
	headroom, stalled := stall.Compactor(t.Context())
	o.Headroom = headroom
	r := newReplica(t, o, defaultLimits)
	<-stalled
	for range 10 {
		r.put("k", strings.Repeat("v", 100_000), 0)
	}
	r.do(&pb.CompactionRequest{Revision: r.Revision()})
	must(r.Reclaim(store.ReclaimOptions{}))
	dir := r.engine.DB().Guard.Dir()
	r.ok(r.Close())
	var left int64
	for _, path := range must(dirglob.Glob(dir, "*.vlog")) {
		left += must(os.Stat(path)).Size()
	}
	if left < 100_000 || left > 150_000 {
		t.Errorf("the value logs have %d bytes for one value of 100,000", left)
	}
}

func TestGarbageFromBeforeARestartIsFreed(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		r := newReplica(t, store.Options{Headroom: func() int64 { return 1 << 40 }}, defaultLimits)
		for range 40 {
			r.put("k", strings.Repeat("v", 1<<20), 0)
		}
		r.do(&pb.CompactionRequest{Revision: r.Revision()})
		r.ok(r.Close())
		r.open()
		before := r.engine.DB().Guard.FileBytes()
		time.Sleep(15 * time.Second)
		if after := r.engine.DB().Guard.FileBytes(); before < 40<<20 || after > 2<<20 {
			t.Errorf("the files went from %d to %d bytes", before, after)
		}
	})
}

func TestReclaimWaitsForItsTurn(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		r := newReplica(t, store.Options{}, defaultLimits)
		r.SetReclaimTurn(func() int { return 2 })
		for range 20 {
			r.put("k", strings.Repeat("v", 1<<20), 0)
		}
		r.do(&pb.CompactionRequest{Revision: r.Revision()})
		r.engine.Flush()
		time.Sleep(reclaimDelay + turnLength + turnLength/2)
		before := r.engine.DB().Guard.FileBytes()
		time.Sleep(turnLength)
		if after := r.engine.DB().Guard.FileBytes(); before < 16<<20 || after > 2<<20 {
			t.Errorf("the files have %d bytes in the turn before, and %d in their own", before, after)
		}
	})
}

// Kubernetes compacts a few megabytes at a time. Freeing each would copy all keys again and again.
func TestSmallCompactionsAreFreedTogether(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		r := newReplica(t, store.Options{}, defaultLimits)
		write := func() {
			for _, key := range []string{"a", "b", "c", "d", "e"} {
				r.put(key, strings.Repeat("v", 1<<20), 0)
			}
		}
		write()
		for round, wantMiB := range []int64{11, 5, 11} {
			write()
			r.put("a", strings.Repeat("v", 1<<20), 0) // so that two rounds free more than twice the keys
			r.do(&pb.CompactionRequest{Revision: r.Revision()})
			time.Sleep(10 * time.Second)
			r.engine.Flush() // Garbage reads only the disk, and a small backlog would wait for an hour
			v, _, err := r.engine.View(math.MaxUint64)
			r.ok(err)
			stored := must(v.Garbage(0, func() error { return nil })).Total
			v.Release()
			if stored>>20 != wantMiB {
				t.Errorf("after compaction %d, the database has %d bytes, want %d MiB", round+1, stored, wantMiB)
			}
		}
	})
}
