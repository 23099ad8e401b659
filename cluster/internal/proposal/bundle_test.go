package proposal

import (
	"testing"
	"time"
)

func TestCommandsShareBundleWhileOneIsInFlight(t *testing.T) {
	var p pipeline[int]
	now := time.Now()
	first := p.current(now)
	if !first.inFlight || first.ready != nil {
		t.Fatal("a single writer has to wait")
	}
	p.seal(first)
	second := p.current(now)
	if second.inFlight || p.current(now) != second {
		t.Fatal("the next commands do not wait in one bundle")
	}
	p.complete(first)
	p.complete(first) // both the apply goroutine and the driver call it
	if !second.inFlight || p.inFlight != 1 {
		t.Errorf("second bundle in flight: %v, total: %d", second.inFlight, p.inFlight)
	}
}

func TestBundlesInFlightAreLimited(t *testing.T) {
	p := pipeline[int]{lastRound: slowRound}
	now := time.Now()
	for range maxInFlight + 2 {
		p.seal(p.current(now))
	}
	if p.inFlight != maxInFlight || len(p.queue) != 2 {
		t.Errorf("%d in flight and %d queued, want %d and 2", p.inFlight, len(p.queue), maxInFlight)
	}
}
