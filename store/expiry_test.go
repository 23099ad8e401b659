package store_test

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/store"
)

func TestLongAdvanceFollowsItsEntry(t *testing.T) {
	r := newReplica(t, t.TempDir(), store.Options{Groups: 1, FlushInterval: never})
	defer r.Close()
	set := store.Command{Op: store.OpSet, Key: store.ParseKey("/k"), HasTTL: true, TTL: 1}
	r.apply(set)
	r.apply(set)
	if r.Due(int64(time.Second)) || !r.Due(int64(time.Second+2*store.Tick)) {
		t.Error("the key is not due soon after its TTL")
	}
	for _, c := range []struct {
		after uint64
		want  time.Duration
	}{{1, 0}, {0, store.Tick}, {4, time.Second}} {
		before, _ := r.Clock()
		r.apply(store.Command{Op: store.OpAdvance, Clock: before, Step: int64(time.Second), After: c.after})
		if now, _ := r.Clock(); time.Duration(now-before) != c.want {
			t.Errorf("entry %d with After %d adds %v, want %v", len(r.log), c.after, time.Duration(now-before), c.want)
		}
	}
}
