package v2api

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/store"
)

// slowWriter has no keys, counts its reads, and takes a second for a write.
type slowWriter struct {
	Backend
	reads atomic.Int64
}

func (w *slowWriter) Get(context.Context, cluster.Read) (cluster.Answer, error) {
	w.reads.Add(1)
	return cluster.Answer{}, &store.Error{Code: store.CodeKeyNotFound}
}

func (*slowWriter) Do(context.Context, store.Command, uint64) (cluster.Answer, error) {
	time.Sleep(time.Second)
	return cluster.Answer{}, nil
}

func TestOverlappingWritesShareOrderCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		member := &slowWriter{}
		b := keepOrder(member)
		var writes sync.WaitGroup
		defer writes.Wait()
		for _, step := range []struct {
			pause time.Duration
			dir   string
			reads int64
		}{
			{0, "/topics/a", 1},
			{0, "/topics/a", 0},
			{0, "/topics/b", 1},
			{0, "/other", 0},
			{recheckInterval, "/topics/a", 1},
		} {
			time.Sleep(step.pause)
			writes.Go(func() {
				if _, err := b.Do(t.Context(), store.Command{Op: store.OpCreateInOrder, Key: store.ParseKey(step.dir)}, 0); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
			if got := member.reads.Swap(0); got != step.reads {
				t.Errorf("%+v: %d reads", step, got)
			}
		}
	})
}
