package mvcc

import (
	"fmt"
	"slices"
	"testing"
)

// TestTornSegment leaves segments on disk without their checkpoint, and then writes the same events
// in different segments.
func TestTornSegment(t *testing.T) {
	e := newTestEngine(t, 100)
	write := func(n int) {
		for i := range n {
			e.write(fmt.Sprint("/k", i%3), fmt.Sprint(i))
		}
	}
	want := []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14}
	write(5)
	e.Flush()
	for _, n := range []int{9, 4, 9} {
		write(n)
		e.must(e.SimulatePowerCut(func() bool { return true }))
		if e.reopen() == nil {
			t.Fatal("Stop did not report the failure")
		}
		if got := e.eventsOnDisk(); !slices.Equal(got, want[:5]) {
			t.Fatalf("after a torn flush the disk has events %v, want %v", got, want[:5])
		}
	}
	for range 3 {
		write(3)
		e.Flush()
	}
	for range 2 {
		if got := e.eventsOnDisk(); !slices.Equal(got, want) {
			t.Errorf("the disk has events %v, want %v", got, want)
		}
		e.must(e.reopen())
	}
}

// TestSegmentsAreTrimmed checks that segments are deleted when neither the history nor a view
// needs them, and not before.
func TestSegmentsAreTrimmed(t *testing.T) {
	const history, perFlush = 1000, 300
	e := newTestEngine(t, history)
	write := func(flushes int) {
		for range flushes {
			for range perFlush {
				e.write("/a", "v")
			}
			e.Flush()
		}
	}
	wantFrom := func(needed uint64) {
		t.Helper()
		events := e.eventsOnDisk()
		first := events[0]
		if first > needed || first+perFlush < needed || uint64(len(events)) != e.Head().Newest-first+1 {
			t.Errorf("the disk has %d events from %d, want all from shortly before %d", len(events), first, needed)
		}
	}
	write(4)
	v, release := e.view(e.Head().Oldest)
	write(6)
	wantFrom(v.low)
	release()
	e.write("/a", "v")
	e.Flush()
	wantFrom(e.Head().Oldest)
}
