package hub

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
)

func TestWatchersGetTheirRangeOfARevision(t *testing.T) {
	f := newV3(1 << 20)
	all, middle := f.mustWatch(t, everything, 0, true), f.mustWatch(t, keyFilter{start: "b", end: "d"}, 0, true)
	one, none := f.mustWatch(t, only("d"), 0, true), f.mustWatch(t, only("x"), 0, true)
	once, future := f.mustWatch(t, everything, 0, false), f.mustWatch(t, everything, 2, true)
	first, second := f.record(0, "c", "b", "a", "d"), f.record(0, "d", "e")
	f.Publish(2, slices.Concat(first, second)...)
	f.Publish(2, second...) // a repeat

	expect(t, all, nil, first, second)
	expect(t, middle, nil, first[:2])
	expect(t, one, nil, first[3:], second[:1])
	expect(t, once, ErrEnded, first)
	expect(t, future, nil, second)
	expect(t, none, nil)
	if none.Position() != 2 {
		t.Errorf("a watcher without events is at %d", none.Position())
	}
	if got, want := f.Stats(), (Stats{Streams: 5, Published: 6, Notified: 16}); got != want {
		t.Errorf("stats %+v, want %+v", got, want)
	}
}

// Revisions of awkward sizes meet the ends of pages, of queues and of the tail.
func TestNoLimitSplitsARevision(t *testing.T) {
	sizes := []int{PageEvents - 1, 2, 1, QueueEvents, QueueEvents + 1, 100, 100, 100, 3 * PageEvents, 1, 7}
	for _, tail := range []int{0, 150, 1000, 1 << 20} {
		t.Run(fmt.Sprint("a tail of ", tail), func(t *testing.T) {
			f := newV3(tail)
			prompt, slow := f.mustWatch(t, everything, 0, true), f.mustWatch(t, everything, 0, true)
			var revs [][]change
			for _, n := range sizes {
				once := f.mustWatch(t, everything, 0, false)
				rev := f.commit(0, numbered(n)...)
				revs = append(revs, rev)
				expect(t, prompt, nil, rev)
				expect(t, once, ErrEnded, rev)
			}
			expect(t, slow, nil, revs...)
			for i, rev := range revs {
				expect(t, f.mustWatch(t, everything, rev[0].rev, true), nil, revs[i:]...)
				expect(t, f.mustWatch(t, everything, rev[0].rev, false), ErrEnded, rev)
			}
		})
	}
}

func TestQueueHoldsWholeRevisionsWithinItsLimits(t *testing.T) {
	type rev struct{ events, value int }
	for name, c := range map[string]struct {
		revs   []rev
		queued int
	}{
		"exactly full":               {[]rev{{QueueEvents - 2, 0}, {2, 0}, {1, 0}}, QueueEvents},
		"one event too many":         {[]rev{{QueueEvents - 2, 0}, {3, 0}, {1, 0}}, QueueEvents - 2},
		"too many bytes":             {[]rev{{2, QueueBytes / 4}, {2, QueueBytes / 4}}, 2},
		"a huge revision":            {[]rev{{10 * QueueEvents, 0}}, 0},
		"two huge events":            {[]rev{{2, QueueBytes}}, 0},
		"one huge event always fits": {[]rev{{1, 2 * QueueBytes}, {1, 0}}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newV3(0)
			w := f.mustWatch(t, everything, 0, true)
			var revs [][]change
			for _, r := range c.revs {
				revs = append(revs, f.commit(r.value, numbered(r.events)...))
			}
			if len(w.queue) != c.queued {
				t.Errorf("%d events are queued, want %d", len(w.queue), c.queued)
			}
			expect(t, w, nil, revs...)
			if w.bytes != 0 || w.queue != nil || w.page != nil {
				t.Errorf("a watcher that has read everything holds %d bytes", w.bytes)
			}
		})
	}
}

// The publisher's work for a watcher ends where the watcher's queue would.
func TestHugeRevisionCostsThePublisherOneQueuePerWatcher(t *testing.T) {
	f := newV3(0)
	keys := numbered(20_000)
	wide, narrow := f.mustWatch(t, everything, 0, true), f.mustWatch(t, only(keys[9999]), 0, true)
	rev := f.commit(0, keys...)
	if got := f.Stats().Notified; got != QueueEvents+2 {
		t.Errorf("%d matches were handled under the hub's lock", got)
	}
	if !wide.Lagging() || narrow.Lagging() {
		t.Errorf("lagging: the wide watcher %v, the narrow one %v", wide.Lagging(), narrow.Lagging())
	}
	expect(t, wide, nil, rev)
	expect(t, narrow, nil, rev[9999:10000])
}

// Whatever happens after the first event of a revision was read, the others follow.
func TestBegunRevisionIsCompleted(t *testing.T) {
	for name, c := range map[string]struct {
		then func(*fixture, *v3Watcher)
		end  error
	}{
		"the watcher is closed": {func(_ *fixture, w *v3Watcher) { w.Close() }, ErrEnded},
		"the hub is closed":     {func(f *fixture, w *v3Watcher) { w.DropBuffered(); f.Close() }, ErrEnded},
		"buffers are dropped and the history is compacted": {func(f *fixture, w *v3Watcher) {
			w.DropBuffered()
			f.commit(0, "x")
			f.oldest = 3
		}, compactedError(3)},
	} {
		t.Run(name, func(t *testing.T) {
			f := newV3(0)
			w := f.mustWatch(t, everything, 0, true)
			rev := f.commit(0, "a", "b", "c")
			f.commit(0, "d", "e")
			first, _, _ := w.Poll(nil)
			c.then(f, w)
			if w.Position() != 0 || len(w.page)+len(w.queue) != 2 {
				t.Errorf("at %d with %d events, want only the rest of revision 1", w.Position(), len(w.page)+len(w.queue))
			}
			if got := w.AppendRest([]change{first}); !slices.Equal(got, rev) {
				t.Errorf("got %v, want %v", got, rev)
			}
			expect(t, w, c.end)
		})
	}
}

func TestOneDecisionCoversARevision(t *testing.T) {
	f, s := newV3(0), everything
	s.access = new(atomic.Uint32)
	s.access.Store(uint32(Redacted))
	w := f.mustWatch(t, s, 0, true)
	f.commit(5, "a", "b")
	f.commit(5, "c", "d")
	first, _, _ := w.Poll(nil)
	s.access.Store(uint32(Denied))
	if got, want := w.AppendRest([]change{first}), []change{{1, "a", 0}, {1, "b", 0}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	expect(t, w, ErrEnded)
	if got := w.AppendRest(nil); got != nil {
		t.Errorf("a denied watcher gave %v", got)
	}
}

// Readers race with the publisher, and never see a part of a revision.
func TestReadersRaceWithThePublisher(t *testing.T) {
	const revisions = 300
	f := newV3(200)
	keys := numbered(40)
	var readers sync.WaitGroup
	for n := 10; n < len(keys); n += 10 {
		w := f.mustWatch(t, keyFilter{start: keys[0], end: keys[n]}, 0, true)
		readers.Go(func() {
			for rev := uint64(1); rev <= revisions; rev++ {
				c, err := w.Next(t.Context())
				if got := w.AppendRest([]change{c}); err != nil || c.rev != rev || len(got) != n {
					t.Errorf("revision %d: %d of %d events, from %v on: %v", rev, len(got), n, c, err)
					return
				}
			}
		})
	}
	for range revisions {
		f.commit(0, keys...)
	}
	readers.Wait()
}

// Far back in the tail, a watcher of few keys asks the Source, and does without it if that has been cleared.
func TestRareKeysAreFoundInTheSource(t *testing.T) {
	f := newV3(1 << 20)
	var want [][]change
	for i := range 2 * nearEvents {
		if f.commit(1, "other"); i%700 == 0 {
			want = append(want, f.commit(1, "rare"))
		}
	}
	w := f.mustWatch(t, only("rare"), 1, true)
	if err := f.catchUp(w); err != nil || w.pos != f.Last()+1 {
		t.Errorf("one step takes the watcher to %d of %d: %v", w.pos, f.Last(), err)
	}
	expect(t, w, nil, want...)
	expect(t, f.mustWatch(t, only("rare"), want[0][0].rev+1, false), ErrEnded, want[1])
	f.oldest = f.Last()
	expect(t, f.mustWatch(t, only("rare"), 1, true), nil, want...)
}
