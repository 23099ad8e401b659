package processors

import (
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestWhenTheLoadIsLight(t *testing.T) {
	const ms = time.Millisecond
	now := usage{at: time.Unix(0, 0)}
	l := newLoad(now)
	for _, step := range []struct {
		name      string
		lasts     time.Duration
		each, cpu time.Duration // of one measurement
		blocks    int64
		light     bool // after the last one
	}{
		{"the start", busyHold - interval, interval, 0, 0, false},
		{"a quiet member", interval, interval, 10 * ms, 0, true},
		{"a collection", interval, interval, 40 * ms, 0, true},
		{"a page of the program", interval, interval, 10 * ms, 8, true},
		{"a burst", interval, interval, 60 * ms, 0, false},
		{"a pause in it", 2 * time.Second, interval, 0, 0, false},
		{"its end", time.Second, interval, 0, 0, true},
		{"a read of cold keys", interval, interval, 5 * ms, 400, false},
		{"its end", busyHold, interval, 0, 0, true},
		{"a late measurement under load", time.Second, time.Second, 900 * ms, 0, false},
		{"its end", busyHold, interval, 0, 0, true},
		{"a stall", time.Second, time.Second, 10 * ms, 0, false},
		{"a burst does not shorten its hold", interval, interval, 90 * ms, 0, false},
		{"most of that hold", 9 * time.Minute, interval, 0, 0, false},
		{"the rest", time.Minute, interval, 0, 0, true},
	} {
		var light bool
		for range step.lasts / step.each {
			now = usage{now.at.Add(step.each), now.cpu + step.cpu, now.blocks + step.blocks}
			light = l.isLight(now)
		}
		if light != step.light {
			t.Errorf("after %s, light is %v", step.name, light)
		}
	}
}

func TestProcessorsFollowTheLoad(t *testing.T) {
	runtime.SetDefaultGOMAXPROCS()
	all := runtime.GOMAXPROCS(0)
	if all == 1 {
		t.Skip("the machine has one core")
	}
	synctest.Test(t, func(t *testing.T) {
		var cpu atomic.Int64
		done := make(chan struct{})
		go run(done, func() usage { return usage{at: time.Now(), cpu: time.Duration(cpu.Load())} })
		expect := func(when string, after time.Duration, want int) {
			time.Sleep(after)
			synctest.Wait()
			if got := runtime.GOMAXPROCS(0); got != want {
				t.Errorf("%s: %d processors, want %d", when, got, want)
			}
		}
		expect("at the start", interval, all)
		expect("idle", busyHold, 1)
		cpu.Add(int64(interval))
		expect("busy", interval, all)
		expect("idle again", busyHold, 1)
		close(done)
		expect("stopped", 0, all)
	})
}

func TestChosenNumberIsKept(t *testing.T) {
	t.Setenv("GOMAXPROCS", "3")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(3))
	synctest.Test(t, func(t *testing.T) {
		stop := Adapt()
		time.Sleep(2 * busyHold)
		during := runtime.GOMAXPROCS(0)
		stop()
		if after := runtime.GOMAXPROCS(0); during != 3 || after != 3 {
			t.Errorf("%d processors while idle, and %d after the stop", during, after)
		}
	})
}

func TestUsageCountsCPUTime(t *testing.T) {
	before := readUsage()
	for turns := 0; readUsage().cpu == before.cpu; turns++ {
		if turns == 10_000_000 {
			t.Fatal("the CPU time does not grow")
		}
	}
}
