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
	p.seal(first, now)
	second := p.current(now)
	if second.inFlight || p.current(now) != second {
		t.Fatal("the next commands do not wait in one bundle")
	}
	p.complete(first, now)
	p.complete(first, now) // both the apply goroutine and the driver call it
	if !second.inFlight || p.inFlight != 1 {
		t.Errorf("second bundle in flight: %v, total: %d", second.inFlight, p.inFlight)
	}
}

func TestBundlesInFlightAreLimited(t *testing.T) {
	p := pipeline[int]{lastRound: slowRound}
	now := time.Now()
	for range maxInFlight + 2 {
		p.seal(p.current(now), now)
	}
	if p.inFlight != maxInFlight || len(p.queue) != 2 {
		t.Errorf("%d in flight and %d queued, want %d and 2", p.inFlight, len(p.queue), maxInFlight)
	}
}

// join adds n commands to the pipeline, and returns the bundle of the last.
func join(p *pipeline[int], n int, now time.Time) (b *bundle[int]) {
	for range n {
		b = p.current(now)
		b.proposals = append(b.proposals, &proposal[int]{})
	}
	return b
}

// afterRound returns a pipeline in which a round with n commands has ended at now.
func afterRound(n int, took time.Duration, now time.Time) *pipeline[int] {
	p := new(pipeline[int])
	b := join(p, n, now.Add(-took))
	p.seal(b, now.Add(-took))
	p.complete(b, now)
	return p
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestBundleLingersForReturningWriters(t *testing.T) {
	now := time.Now()
	p := afterRound(40, time.Millisecond, now)
	gathered, limit := p.linger(join(p, 1, now), now.Add(maxLinger/4))
	if gathered == nil || limit != maxLinger*3/4 {
		t.Fatalf("lingers: %v, for %v", gathered != nil, limit)
	}
	if join(p, 28, now); isClosed(gathered) {
		t.Error("it stops with 29 of 40 writers")
	}
	if join(p, 1, now); !isClosed(gathered) {
		t.Error("it goes on with 30 of 40 writers")
	}
}

func TestFullBundleStopsLingering(t *testing.T) {
	now := time.Now()
	p := afterRound(40, time.Millisecond, now)
	b := join(p, 1, now)
	gathered, _ := p.linger(b, now)
	b.entry.bytes = make([]byte, fullBundle)
	if join(p, 1, now) == b || !isClosed(gathered) {
		t.Error("a full bundle waits for more commands")
	}
}

func TestBundleDoesNotLinger(t *testing.T) {
	for _, c := range []struct {
		name         string
		before, have int
		pause        time.Duration
	}{
		{"a single writer", 1, 1, 0},
		{"a few writers", manyWriters, 1, 0},
		{"enough commands", 40, 30, 0},
		{"after a pause", 40, 1, maxLinger},
	} {
		now := time.Now()
		p := afterRound(c.before, time.Millisecond, now)
		now = now.Add(c.pause)
		if gathered, _ := p.linger(join(p, c.have, now), now); gathered != nil {
			t.Errorf("%s: the bundle lingers", c.name)
		}
	}
}

// When the other writers have left, the remaining one waits once.
func TestLingeringEndsWithTheCrowd(t *testing.T) {
	now := time.Now()
	p := afterRound(40, time.Millisecond, now)
	b := join(p, 1, now)
	p.linger(b, now)
	p.seal(b, now)
	p.complete(b, now)
	if gathered, _ := p.linger(join(p, 1, now), now); gathered != nil {
		t.Error("the second bundle of a single writer lingers")
	}
}

func TestManyWritersNeedSlowerRoundsForASecondBundle(t *testing.T) {
	for _, c := range []struct {
		writers int
		round   time.Duration
		want    bool
	}{{2, slowRound - 1, false}, {2, slowRound, true}, {40, slowCrowdedRound - 1, false}, {40, slowCrowdedRound, true}} {
		now := time.Now()
		p := afterRound(c.writers, c.round, now)
		p.seal(join(p, 1, now), now)
		if got := join(p, 1, now).inFlight; got != c.want {
			t.Errorf("%d writers, a round of %v: a second bundle is in flight: %v", c.writers, c.round, got)
		}
	}
}

func TestBurstFillsOneRound(t *testing.T) {
	var p pipeline[int]
	for range 2 * maxFullInFlight {
		join(&p, 1, time.Now()).entry.bytes = make([]byte, fullBundle)
	}
	if p.inFlight != maxFullInFlight {
		t.Errorf("%d full bundles are in flight, want %d", p.inFlight, maxFullInFlight)
	}
}
