package memlimit

import (
	"testing"
	"time"
)

func TestPacerFollowsAllocations(t *testing.T) {
	var p pacer
	var allocated uint64
	for _, step := range []struct {
		name          string
		lasts         time.Duration
		rateMiB, live int64
		want          int
	}{
		{"before the first collection", time.Minute, 0, 0, 50},
		{"idle", time.Minute, 0, 16, 50},
		{"a short burst", time.Second, 20, 16, 50},
		{"a light load", 5 * time.Minute, 1, 32, 75},
		{"a heavy load", time.Second, 100, 16, 100},
		{"a pause in it", 10 * time.Second, 0, 16, 100},
		{"a heavy load on a large heap", time.Minute, 200, 128, 100},
		{"idle again", 5 * time.Minute, 0, 128, 50},
	} {
		var got int
		for range step.lasts / adjustInterval {
			allocated += uint64(float64(step.rateMiB<<20) * adjustInterval.Seconds())
			got = p.next(allocated, step.live<<20)
		}
		if got != step.want {
			t.Errorf("%s: GOGC is %d, want %d", step.name, got, step.want)
		}
	}
}

func TestOnlyASmallQuietHeapIsCollectedSooner(t *testing.T) {
	for _, c := range []struct {
		allocatedMiB uint64
		liveMiB      int64
		want         int
	}{{40, 17, 25}, {100, 17, 100}, {40, 128, 50}, {0, 0, 50}} {
		if got := new(pacer).choose(c.allocatedMiB<<20, c.liveMiB<<20); got != c.want {
			t.Errorf("%+v: GOGC is %d", c, got)
		}
	}
}
