package sweeper

import (
	"testing"
	"time"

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
	s, raftIndex := New(nil, &v2groups.Group{Store: st}), uint64(0)
	apply := func(ops ...store.Command) *store.Error {
		raftIndex++
		return st.Apply(raftIndex, &store.Command{Op: store.OpBatch, Batch: ops}).Err
	}
	set := func(key string) store.Command {
		return store.Command{Op: store.OpSet, Key: store.ParseKey("/queues/" + key)}
	}
	count := set("q/tries/" + coord.ID(1))
	count.Value = "1"
	q := candidate{Name: coord.Name{Collection: coord.QueuesDir, Dir: "/queues/q"}}
	s.add(q)
	for _, arrival := range []string{"q/jobs/1", "q/delayed/1", "q/delayed/_id", "q/_requests/r", "other/jobs/1"} {
		_ = apply(store.Command{Op: store.OpDelete, Key: store.ParseKey("/queues"), Recursive: true})
		_ = apply(set("q/delayed/_id"), count)
		ops, _ := s.plan(q)
		_ = apply(set(arrival))
		if rejected := apply(ops...); (rejected == nil) != (arrival == "other/jobs/1") {
			t.Errorf("the removal after a write of %s: %v", arrival, rejected)
		}
	}
}

func TestWorkBeginsAboveTheBound(t *testing.T) {
	s := New(nil, &v2groups.Group{})
	for i := range uint64(coord.MaxIdleNames + 1) {
		if s.hasWork() || len(s.wake) > 0 {
			t.Fatalf("%d names start the timer", i)
		}
		s.note([]*store.Event{{Action: store.ActionExpire, Index: i + 1, Node: &store.Node{Key: store.ParseKey("/barriers/" + coord.ID(i) + "/k")}}})
	}
	if !s.hasWork() {
		t.Error("a name beyond the bound starts no timer")
	}
	for after, want := range map[time.Duration]int{time.Minute: 0, time.Minute + coord.RecordTTL: coord.MaxIdleNames + 1} {
		if got := len(s.quiet(coord.BarriersDir, time.Now().Add(after))); got != want {
			t.Errorf("%d barriers are quiet after %s, want %d", got, after, want)
		}
	}
	s.note([]*store.Event{{Action: store.ActionDelete, Index: 5000, Node: &store.Node{Key: store.ParseKey("/barriers/" + coord.ID(0)), Dir: true}}})
	if s.hasWork() {
		t.Error("the timer runs on after another member has removed the surplus")
	}
}
