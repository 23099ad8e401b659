package watch

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

func TestStreamReplaysThenGoesLive(t *testing.T) {
	for _, c := range []struct {
		name string
		tail int
	}{
		{"from the tail", 1 << 20},
		{"from the source and the tail", 200 * (eventOverhead + 6)},
		{"from the source", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newFixture(c.tail)
			s.history.page = 100 // so a read may return no events before the end
			var want []uint64
			for i := uint64(1); i <= 1000; i++ {
				key := "/b"
				if i%3 == 0 && i >= 5 {
					key = "/a"
					want = append(want, i)
				}
				s.commit(change(i, key))
			}
			w := s.mustWatch(t, "/a", stream, from(5))
			s.commit(change(1001, "/a"), change(1002, "/a"))
			expect(t, w, false, append(want, 1001, 1002)...)
			s.commit(change(1003, "/a"), change(1004, "/b"), change(1005, "/a"))
			expect(t, w, false, 1003, 1005)
		})
	}
}

func TestTailIsOnlyACache(t *testing.T) {
	s := newFixture(1 << 20)
	for i := uint64(1); i <= 10; i++ {
		s.commit(change(i, "/a"))
	}
	calls := s.history.calls()
	expect(t, s.mustWatch(t, "/a", stream, from(8)), false, 8, 9, 10)
	if n := s.history.calls() - calls; n != 1 {
		t.Errorf("the source was asked %d times, want once, whether it has the index", n)
	}
	expect(t, s.mustWatch(t, "/a", stream, from(11)), false)
	if n := s.history.calls() - calls; n != 1 {
		t.Errorf("the source was asked for an index to come")
	}
}

// A cleared index is rejected even if the tail has it, because tails differ between members.
func TestClearedThoughStillInTheTail(t *testing.T) {
	s := newFixture(1 << 20)
	for i := uint64(1); i <= 10; i++ {
		s.commit(change(i, "/a"))
	}
	s.history.clearBelow(4)
	_, err := s.Watch(Request{Key: store.ParseKey("/a"), From: 3})
	want := &store.Error{Code: store.CodeEventIndexCleared, Cause: "the requested history has been cleared [4/3]", Index: 10}
	var got *store.Error
	if !errors.As(err, &got) {
		t.Fatalf("error %v", err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	expect(t, s.mustWatch(t, "/a", from(4)), true, 4)
}

func TestStreamThatFallsBehindTheHistoryEnds(t *testing.T) {
	s := newFixture(1)
	for i := uint64(1); i <= hub.PageEvents+100; i++ {
		s.commit(change(i, "/a"))
	}
	w := s.mustWatch(t, "/a", stream, from(1))
	if e, err := w.Next(deadline(t)); err != nil || e.Index != 1 {
		t.Fatal(e, err)
	}
	s.history.clearBelow(hub.PageEvents + 90)
	got, ended := drain(t, w)
	if !ended || !closed(w.Ended()) {
		t.Fatalf("not ended after %v", got)
	}
	if len(got) != hub.PageEvents-1 {
		t.Errorf("got %v, want the rest of the page it had", got)
	}
}

// A burst or a slow reader costs no more memory than the queue. The remaining events are read from
// the history, unless it was cleared.
func TestSlowReaderCatchesUp(t *testing.T) {
	for _, c := range []struct {
		name string
		size int
		fit  int
	}{
		{"too many events", 1, hub.QueueEvents},
		{"too many bytes", 400 * kiB, hub.QueueBytes / (800*kiB + eventOverhead + 4)},
		{"one event is always let through", 2 * hub.QueueBytes, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newFixture(kiB)
			w, gone := s.mustWatch(t, "/a", stream), s.mustWatch(t, "/a", stream)
			var want []uint64
			for i := 1; i <= c.fit+2; i++ {
				s.commit(largeChange(uint64(i), "/a", c.size))
				want = append(want, uint64(i))
			}
			expect(t, w, false, want...)
			s.commit(largeChange(uint64(c.fit+3), "/a", c.size))
			expect(t, w, false, uint64(c.fit+3))
			s.history.clearBelow(uint64(c.fit + 3))
			expect(t, gone, true, want[:c.fit]...)
			if !closed(gone.Ended()) || closed(w.Ended()) || s.Watchers() != 1 {
				t.Error("not the one whose history is gone was ended")
			}
		})
	}
}

func TestSkipEndsWatchersOfClearedHistory(t *testing.T) {
	s := newFixture(1 << 20)
	s.commit(change(1, "/a"), change(2, "/a"))
	live := s.mustWatch(t, "/a", stream)
	back := s.mustWatch(t, "/a", stream, from(1))
	future := s.mustWatch(t, "/a", from(50))
	s.commit(change(3, "/a"))
	s.history.clearBelow(21)
	s.Skip(20)
	expect(t, live, true, 3)
	expect(t, back, true)
	for i, w := range []*Watcher{live, back} {
		if !closed(w.Ended()) {
			t.Errorf("watcher %d does not know it was ended", i)
		}
	}
	if _, err := s.Watch(Request{Key: store.ParseKey("/a"), From: 4}); asCleared(err) == nil {
		t.Errorf("watch of what was jumped over: %v", err)
	}
	w := s.mustWatch(t, "/a", stream, from(21))
	s.commit(change(21, "/a"), change(50, "/a"))
	expect(t, w, false, 21, 50)
	expect(t, future, true, 50)
}

func TestSkipSendsWatchersToTheSource(t *testing.T) {
	s := newFixture(1 << 20)
	s.commit(change(1, "/a"))
	live := s.mustWatch(t, "/a", stream)
	future := s.mustWatch(t, "/a", stream, from(4))
	s.commit(change(2, "/a"))
	s.history.add(change(3, "/a"), change(4, "/b"), change(5, "/a"))
	s.Skip(6)
	s.commit(change(7, "/a"))
	expect(t, live, false, 2, 3, 5, 7)
	expect(t, future, false, 5, 7)

	s.history.add(change(8, "/a"))
	s.history.clearBelow(9)
	s.Skip(9)
	expect(t, live, true)
	if !closed(live.Ended()) {
		t.Error("a watcher that lost an event does not know it was ended")
	}
	if s.Skip(3); s.Last() != 9 {
		t.Errorf("skipped back to %d", s.Last())
	}
}

// A page of the history is bounded in bytes, whatever the size of the events.
func TestPagesAreBoundedInBytes(t *testing.T) {
	for size, want := range map[int]int{1: hub.PageEvents, hub.PageBytes / 8: 7, hub.PageBytes: 1, 10 * hub.PageBytes: 1} {
		s := newFixture(1)
		for i := uint64(1); i <= hub.PageEvents+60; i++ {
			s.commit(largeChange(i, "/a", size))
		}
		if got, _ := drain(t, s.mustWatch(t, "/a", stream, from(1))); len(got) != hub.PageEvents+60 {
			t.Errorf("got %d events", len(got))
		}
		w := s.mustWatch(t, "/a", stream, from(1))
		if _, err := w.Next(deadline(t)); err != nil {
			t.Fatal(err)
		}
		s.Close() // only the page is left to read
		if rest, _ := drain(t, w); len(rest)+1 != want {
			t.Errorf("a page of %d events of %d bytes, want %d", len(rest)+1, size, want)
		}
	}
}

// After DropBuffered a watcher misses no event.
func TestDropBuffered(t *testing.T) {
	for _, tail := range []int{1, 1 << 20} {
		s := newFixture(tail)
		for i := uint64(1); i <= 1000; i++ {
			s.commit(change(i, "/a"))
		}
		w := s.mustWatch(t, "/a", stream, from(1))
		for i := uint64(1); i <= 1000; i++ {
			if i%7 == 0 {
				w.DropBuffered()
			}
			e, err := w.Next(deadline(t))
			if err != nil || e.Index != i {
				t.Fatalf("after %d: %v, %v", i-1, e, err)
			}
			if i == 500 {
				s.commit(change(1001, "/a"))
			}
		}
		expect(t, w, false, 1001)
		s.commit(change(1002, "/a"))
		w.DropBuffered()
		w.DropBuffered()
		s.commit(change(1003, "/a"))
		expect(t, w, false, 1002, 1003)
		w.DropBuffered()
		s.commit(change(1004, "/a"))
		expect(t, w, false, 1004)
		w.Close()
		w.DropBuffered()
	}
}
