package sweeper

import (
	"testing"

	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

func TestArrivalAfterTheLookKeepsTheName(t *testing.T) {
	st, err := store.Open(store.Options{Dir: t.TempDir(), Groups: 1, FirstIndex: 3, History: 100, MemoryBytes: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	s, raftIndex := &Sweeper{group: &v2groups.Group{Store: st}}, uint64(0)
	apply := func(ops ...store.Command) *store.Error {
		raftIndex++
		return st.Apply(raftIndex, &store.Command{Op: store.OpBatch, Batch: ops}).Err
	}
	set := func(key string) store.Command {
		return store.Command{Op: store.OpSet, Key: store.ParseKey("/queues/" + key)}
	}
	for _, arrival := range []string{"q/jobs/1", "q/delayed/1", "q/delayed/_id", "q/_requests/r", "other/jobs/1"} {
		_ = apply(store.Command{Op: store.OpDelete, Key: store.ParseKey("/queues"), Recursive: true})
		_ = apply(set("q/delayed/_id"), set("q/tries/"+coord.ID(1)))
		var b batch
		s.plan(&b, candidate{Name: coord.Name{Collection: coord.QueuesDir, Dir: "/queues/q"}})
		_ = apply(set(arrival))
		if rejected := apply(b.ops...); (rejected == nil) != (arrival == "other/jobs/1") {
			t.Errorf("the removal after a write of %s: %v", arrival, rejected)
		}
	}
}
