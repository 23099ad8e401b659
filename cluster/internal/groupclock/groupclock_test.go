package groupclock

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/witan-kv/witan/store/envelope"
)

const ms = time.Millisecond

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// steady returns random conditions without a fault.
func steady(r *rand.Rand) conditions {
	return conditions{
		writeEvery: oneOf(r, 30*ms, 150*ms, 500*ms, 3000*ms), ttl: 5 * time.Second,
		wait: oneOf(r, 0, logWait), commit: oneOf(r, ms, 30*ms, 150*ms, 800*ms), timer: oneOf(r, 0, 70*ms),
	}
}

// After any write, the clock must not gain more than the real time plus the tick that each deadline has.
func TestClockIsNeverEarly(t *testing.T) {
	long := 0
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 1))
		c := steady(r)
		c.loss, c.bypass, c.pause, c.vote = oneOf(r, 0, 10, 200), oneOf(r, 0, 1, 10), oneOf(r, 0, 3, 100), oneOf(r, 0, 15, 100)
		c.short, c.deposed = r.IntN(8) == 0, r.IntN(2) == 0
		g := simulate(seed, c, time.Minute)
		if long += g.long; g.gain > envelope.Tick || c.short && g.long > 0 {
			t.Fatalf("seed %d, %+v: the clock gained %v after a write, with %d long advances", seed, c, g.gain, g.long)
		}
	}
	if long < 5000 {
		t.Errorf("only %d long advances were tried", long)
	}
}

// Under a steady leader, rests lose no time, and keys expire at the first beat after their deadline.
func TestClockKeepsTime(t *testing.T) {
	for seed := range uint64(300) {
		c := steady(rand.New(rand.NewPCG(seed, 1)))
		delays := c.timer + c.wait + c.commit + ms
		for _, c.short = range []bool{true, false} {
			g := simulate(seed, c, time.Minute)
			lost := g.drivers[0].last.Sub(epoch) - time.Duration(g.drivers[0].tip())
			if lost > ms || g.late > envelope.Tick+advanceEvery+delays || g.lag() > maxRest+advanceEvery+delays {
				t.Fatalf("seed %d, %+v: the clock has lost %v and lags by %v, and a key was %v late", seed, c, lost, g.lag(), g.late)
			}
		}
	}
}

func TestAnElectionLosesOneRest(t *testing.T) {
	for _, vote := range []int{8, 30, 300} {
		g := simulate(1, conditions{vote: vote, commit: ms}, 10*time.Minute)
		if g.lag() > time.Duration(g.term)*time.Second || g.lag() > g.now/4 {
			t.Errorf("the clock has lost %v in %d terms", g.lag(), g.term)
		}
	}
}

func TestClockRests(t *testing.T) {
	const seconds = 100
	for _, every := range []time.Duration{0, 1000 * ms, 300 * ms, 80 * ms} {
		g := simulate(1, conditions{writeEvery: every, ttl: 24 * time.Hour, commit: 5 * ms, timer: ms}, seconds*time.Second)
		if g.alone > restAfter+seconds {
			t.Errorf("%d advances have entries of their own, beside %d writes in %d s", g.alone, g.writes, seconds)
		}
	}
}

// The leader is paused between reading the time and proposing, and a renewal gets into the log first.
func TestPauseBeforeAnAdvance(t *testing.T) {
	var gained time.Duration
	d := driver{send: func(e envelope.Envelope) error { gained += time.Duration(e.Step); return nil }}
	s, paused, renewed := state{term: 1, run: true}, epoch.Add(maxAdvance), epoch.Add(time.Second)
	d.step(epoch, s)
	d.step(paused, s)
	d.endStep(paused, renewed)
	d.step(renewed.Add(ms), s)
	if gained > envelope.Tick {
		t.Errorf("the clock gains %v in the millisecond after a renewal", gained)
	}
}

// If the local clock goes back, no negative advance is proposed, because no replica could apply it.
func TestClockStepsBack(t *testing.T) {
	s, now := state{term: 1, run: true}, epoch
	d := driver{send: func(e envelope.Envelope) error {
		if s.clock += e.Step; e.Step <= 0 {
			t.Fatalf("an advance by %v was proposed", time.Duration(e.Step))
		}
		return nil
	}}
	for _, by := range []time.Duration{0, advanceEvery, -3 * ms, 0, advanceEvery} {
		now = now.Add(by)
		d.step(now, s)
	}
	if s.clock != int64(2*advanceEvery) {
		t.Errorf("the clock is at %v", time.Duration(s.clock))
	}
}

func TestSlowCommitsLoseLittleTime(t *testing.T) {
	for seed := range uint64(20) {
		c := steady(rand.New(rand.NewPCG(seed, 1)))
		c.commit = time.Duration(2+seed%4) * 1200 * ms
		if g := simulate(seed, c, 5*time.Minute); g.lag() > g.now/10 || g.gain > envelope.Tick {
			t.Fatalf("seed %d, %+v: the clock lags by %v, and has gained %v after a write", seed, c, g.lag(), g.gain)
		}
		c.loss, c.bypass, c.pause, c.vote, c.deposed = 200, 10, 100, 300, true
		if g := simulate(seed, c, time.Minute); g.gain > envelope.Tick {
			t.Fatalf("seed %d, %+v: the clock has gained %v after a write", seed, c, g.gain)
		}
	}
}
