package beat

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestBeatsCoincide(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer origin.Store(nil)
		const ms = time.Millisecond
		start := time.Now()
		wait := func(interval, want time.Duration) {
			t.Helper()
			if got := (<-Next(interval)).Sub(start); got != want {
				t.Errorf("a beat of %v came at %v, want %v", interval, got, want)
			}
		}
		time.Sleep(30 * ms)
		wait(100*ms, 100*ms)
		wait(100*ms, 200*ms)
		wait(500*ms, 500*ms)

		time.Sleep(7 * ms)
		Align()
		time.Sleep(30 * ms)
		Align()
		wait(100*ms, 607*ms)
		wait(250*ms, 757*ms)
	})
}

func TestDelayEndsOnALaterBeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer origin.Store(nil)
		const ms = time.Millisecond
		Align()
		time.Sleep(30 * ms)
		for delay, want := range map[time.Duration]time.Duration{0: 70 * ms, 80 * ms: 170 * ms, time.Second: 1070 * ms} {
			if got := AtLeast(delay); got != want {
				t.Errorf("AtLeast(%v) = %v, want %v", delay, got, want)
			}
		}
	})
}
