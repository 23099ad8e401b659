package flat

import (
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
		time.Sleep(reclaimDelay + turnLength + turnLength/2)
		before := r.engine.DB().Guard.FileBytes()
		time.Sleep(turnLength)
		if after := r.engine.DB().Guard.FileBytes(); before < 16<<20 || after > 2<<20 {
			t.Errorf("the files have %d bytes in the turn before, and %d in their own", before, after)
		}
	})
}
