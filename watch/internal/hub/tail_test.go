package hub

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTailEvictsWholeIndexes(t *testing.T) {
	const limit = 100
	for _, c := range []struct{ events, value, fit int }{{1, 0, 100}, {1, 9, 10}, {3, 9, 3}, {7, 9, 1}, {11, 9, 1}, {1, 100 * limit, 1}} {
		f := newV3(limit)
		tl := &f.tail
		for rev := uint64(1); rev <= 300; rev++ {
			f.commit(c.value, numbered(c.events)...)
			held := min(int(rev), c.fit)
			if tl.n != held*c.events || tl.bytes != tl.n*(1+c.value) {
				t.Fatalf("%+v, after %d: %d events, %d bytes", c, rev, tl.n, tl.bytes)
			}
			oldest := rev + 1 - uint64(held)
			if _, ok := tl.find(oldest - 1); ok {
				t.Fatalf("%+v, after %d: found what was evicted", c, rev)
			}
			for index, want := range map[uint64]int{oldest: 0, rev: tl.n - c.events, rev + 1: tl.n} {
				if i, ok := tl.find(index); !ok || i != want {
					t.Fatalf("%+v, after %d: index %d is at %d, %v; want %d", c, rev, index, i, ok, want)
				}
			}
		}
	}
}

// commitEverySecond commits events of 100 KiB, and returns them.
func commitEverySecond(f *fixture, seconds int) (revs [][]change) {
	for range seconds {
		time.Sleep(time.Second)
		revs = append(revs, f.commit(100<<10, "k"))
	}
	return revs
}

func TestTailDropsOldEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newV3(8 << 20)
		commitEverySecond(f, 60)
		if want := int(tailAge/time.Second) + 2; f.tail.n != want {
			t.Errorf("under steady writes it has %d events, want %d", f.tail.n, want)
		}
		time.Sleep(time.Hour)
		commitEverySecond(f, 1)
		if f.tail.n != 2 {
			t.Errorf("after a pause it has %d events, want the 2 that fit into its least size", f.tail.n)
		}
	})
}

func TestWatcherThatIsBehindSurvivesACompaction(t *testing.T) {
	for name, c := range map[string]struct{ queued, stalled int }{
		"its queue is dropped late": {queued: 10},
		"it is stalled for long":    {queued: 2, stalled: 60},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newV3(8 << 20)
				commitEverySecond(f, 60)
				w := f.mustWatch(t, everything, 0, true)
				missed := commitEverySecond(f, c.queued)
				w.DropBuffered()
				missed = append(missed, commitEverySecond(f, c.stalled)...)
				f.oldest = f.Last()
				expect(t, w, nil, missed...)

				commitEverySecond(f, 1)
				if f.tail.bytes > 2<<20 {
					t.Errorf("the tail keeps %d bytes after the watcher has caught up", f.tail.bytes)
				}
			})
		})
	}
}
