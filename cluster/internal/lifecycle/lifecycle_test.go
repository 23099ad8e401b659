package lifecycle

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
)

func TestTransitions(t *testing.T) {
	start := []Phase{OpeningLog, StartingReplicas, CatchingUp, Serving}
	for _, tt := range []struct {
		name           string
		enter, reached []Phase
		stopped        bool
	}{
		{"new", nil, nil, false},
		{"start", start, start, false},
		{"close", []Phase{Serving, Closing}, []Phase{Serving, Closing}, true},
		{"close twice", []Phase{Closing, Closing}, []Phase{Closing}, true},
		{"failed start", []Phase{OpeningLog, Closing}, []Phase{OpeningLog, Closing}, true},
		{"halt while starting", []Phase{CatchingUp, Halted, Serving}, []Phase{CatchingUp, Halted}, true},
		{"halt while closing", []Phase{Closing, Halted}, []Phase{Closing, Halted}, true},
		{"close after halt", []Phase{Halted, Closing}, []Phase{Halted}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := New()
			for _, p := range tt.enter {
				if p == Halted {
					s.Halt(io.ErrShortWrite)
				} else {
					s.Enter(p)
				}
			}
			for p := range Halted + 1 {
				want := p == Opening || slices.Contains(tt.reached, p)
				if s.Reached(p) != want || isClosed(s.Entered(p)) != want {
					t.Errorf("phase %d: reached %v, want %v", p, s.Reached(p), want)
				}
			}
			if got := isClosed(s.Stopped()); got != tt.stopped {
				t.Errorf("stopped %v, want %v", got, tt.stopped)
			}
		})
	}
}

func TestFailureAndRemovalDoNotStop(t *testing.T) {
	s := New()
	s.Fail(io.EOF)
	s.Fail(io.ErrShortWrite)
	s.MarkRemoved()
	if err := <-s.Failed(); !errors.Is(err, io.EOF) {
		t.Errorf("failed with %v, want the first error", err)
	}
	if !isClosed(s.Removed()) {
		t.Error("the removal is not signalled")
	}
	if isClosed(s.Stopped()) || s.HaltErr() != nil {
		t.Error("the member has stopped")
	}
}

// Several goroutines can meet the same disk error while another one closes the member.
func TestConcurrentEnds(t *testing.T) {
	s := New()
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() { s.Halt(fmt.Errorf("error %d", i)) })
		wg.Go(func() { s.Enter(Closing) })
		wg.Go(s.MarkRemoved)
	}
	wg.Wait()
	if err := <-s.Failed(); !errors.Is(err, s.HaltErr()) {
		t.Errorf("failed with %v, but halted with %v", err, s.HaltErr())
	}
}
