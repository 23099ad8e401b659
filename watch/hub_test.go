package watch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

const kiB = 1 << 10

func TestLongPollGivesOneEvent(t *testing.T) {
	for _, c := range []struct {
		name string
		from uint64
		want uint64
	}{
		{"from now on", 0, 4},
		{"the index itself", 1, 1},
		{"the first match above the index", 2, 3},
		{"the next index", 4, 4},
		{"an index in the future", 6, 7},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newFixture(64 * kiB)
			s.commit(change(1, "/a"), change(2, "/b"), change(3, "/a"))
			w := s.mustWatch(t, "/a", from(c.from))
			s.commit(change(4, "/a"))
			s.commit(change(5, "/a"), change(6, "/b"), change(7, "/a"))
			s.commit(change(8, "/a"))
			expect(t, w, true, c.want)
			if closed(w.Ended()) {
				t.Error("a long poll that got its event says it was cut off")
			}
			if w.Index() != 3 {
				t.Errorf("index %d, want 3", w.Index())
			}
			if n := s.Watchers(); n != 0 {
				t.Errorf("%d watchers left", n)
			}
		})
	}
}

func TestReaderThatKeepsUpStays(t *testing.T) {
	s := newFixture(kiB)
	w := s.mustWatch(t, "/a", stream)
	for i := uint64(1); i <= 10*hub.QueueEvents; i++ {
		s.commit(largeChange(i, "/a", 20*kiB))
		if i%100 == 0 {
			if got, ended := drain(t, w); ended || len(got) != 100 {
				t.Fatalf("got %d events, ended %v", len(got), ended)
			}
		}
	}
}

func TestCloseOfTheHub(t *testing.T) {
	s := newFixture(1 << 20)
	s.commit(change(1, "/a"))
	w := s.mustWatch(t, "/a", stream)
	s.commit(change(2, "/a"))
	s.Close()
	s.Publish(3, change(3, "/a"))
	s.Skip(9)
	expect(t, w, true, 2)
	if !closed(w.Ended()) {
		t.Error("not told that it was ended")
	}
	for _, index := range []uint64{0, 1, 99} {
		if _, err := s.Watch(Request{From: index}); !errors.Is(err, ErrEnded) {
			t.Errorf("watch from %d of a closed hub: %v", index, err)
		}
	}
}

func TestCloseOfAWatcher(t *testing.T) {
	s := newFixture(1 << 20)
	s.commit(change(1, "/a/b"))
	for _, opts := range [][]func(*Request){
		{stream},
		{recursive},
		{from(9)},
		{stream, from(1)},
	} {
		w := s.mustWatch(t, "/a/b", opts...)
		w.Close()
		w.Close()
		s.Publish(s.Last()+1, change(s.Last()+1, "/a/b"))
		expect(t, w, true)
		if closed(w.Ended()) {
			t.Error("Ended after Close")
		}
	}
	if s.Watchers() != 0 || s.live.root.children != nil {
		t.Errorf("%d watchers, places %v", s.Watchers(), s.live.root.children)
	}
}

func TestRepeatedEventsAreIgnored(t *testing.T) {
	s := newFixture(1 << 20)
	w := s.mustWatch(t, "/a", stream)
	s.commit(change(1, "/a"), change(2, "/a"))
	s.Publish(2, change(1, "/a"), change(2, "/a"))
	s.Publish(1)
	if s.Last() != 2 {
		t.Errorf("last %d", s.Last())
	}
	s.Publish(9, change(2, "/a"), change(3, "/a"))
	expect(t, w, false, 1, 2, 3)
	if s.Last() != 9 {
		t.Errorf("last %d", s.Last())
	}
}

func TestNextWaitsAndWakes(t *testing.T) {
	s := newFixture(1 << 20)
	w := s.mustWatch(t, "/a", stream)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := w.Next(ctx); !errors.Is(err, context.Canceled) {
		t.Fatalf("error %v", err)
	}
	for i := uint64(1); i <= 100; i++ {
		got := make(chan uint64)
		go func() {
			e, err := w.Next(deadline(t))
			if err != nil {
				t.Error(err)
				e = change(0, "/a")
			}
			got <- e.Index
		}()
		s.commit(change(i, "/a"))
		if g := <-got; g != i {
			t.Fatalf("got %d, want %d", g, i)
		}
	}
	over := make(chan error)
	for _, end := range []func(){func() { w.Close() }, s.Close} {
		w = s.mustWatch(t, "/a", stream)
		go func() {
			_, err := w.Next(deadline(t))
			over <- err
		}()
		end()
		if err := <-over; !errors.Is(err, ErrEnded) {
			t.Fatalf("error %v", err)
		}
	}
}

func TestSourceFailure(t *testing.T) {
	broken := errors.New("input/output error")
	s := newFixture(1)
	s.commit(change(1, "/b"), change(2, "/b"))
	w := s.mustWatch(t, "/a", from(1))
	s.history.err = broken
	if _, err := s.Watch(Request{From: 1}); !errors.Is(err, broken) {
		t.Errorf("watch: %v", err)
	}
	if _, err := w.Next(deadline(t)); !errors.Is(err, broken) {
		t.Errorf("next: %v", err)
	}
	expect(t, w, true)
	if !closed(w.Ended()) || s.Watchers() != 0 {
		t.Error("not ended")
	}

	s.history.err = nil
	w = s.mustWatch(t, "/a", from(1))
	s.history.err = broken
	s.Close()
	if _, err := w.Next(deadline(t)); !errors.Is(err, ErrEnded) {
		t.Errorf("next of a watcher ended before: %v", err)
	}
}

// The events of one index all arrive, in their order, also through a merge.
func TestSeveralEventsAtOneIndex(t *testing.T) {
	s := newMergeFixture(1<<20, 0, 0)
	live, poll := s.root(t), s.mustWatch(t, "/", recursive)
	var all []*store.Event
	for i := range 100 {
		all = append(all, change(uint64(3+i/50), fmt.Sprint("/a/", i)))
	}
	s.commitIn(0, 4, all[50:]...)
	s.commitIn(1, 5, all[:50]...)
	for w, want := range map[*Watcher][]*store.Event{live: all, poll: all[:50], s.root(t, from(4)): all[50:]} {
		var got []*store.Event
		for e, _ := w.Poll(nil); e != nil; e, _ = w.Poll(nil) {
			got = append(got, e)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %d events, want %d in the order of publication", len(got), len(want))
		}
	}
}
