package workload

import (
	"testing"
	"time"
)

// TestAGapIsFound checks that a gap in one group is found whatever the other groups do, and only
// inside the given interval.
func TestAGapIsFound(t *testing.T) {
	busy := func(from, to int) []time.Duration {
		var out []time.Duration
		for at := from; at < to; at += 100 {
			out = append(out, time.Duration(at)*time.Millisecond)
		}
		return out
	}
	idle := append(busy(0, 2000), busy(6000, 10000)...)
	for name, tc := range map[string]struct {
		groups   [][]time.Duration
		from, to int
		want     int
	}{
		"all busy":        {[][]time.Duration{busy(0, 10000), busy(0, 10000)}, 0, 10000, 0},
		"one idle":        {[][]time.Duration{busy(0, 10000), idle}, 0, 10000, 1},
		"both idle":       {[][]time.Duration{idle, idle}, 0, 10000, 2},
		"idle before":     {[][]time.Duration{idle}, 6000, 10000, 0},
		"never a write":   {[][]time.Duration{nil}, 0, 10000, 1},
		"none at the end": {[][]time.Duration{busy(0, 5000)}, 0, 10000, 1},
	} {
		t.Run(name, func(t *testing.T) {
			found := groupGaps(tc.groups, time.Duration(tc.from)*time.Millisecond, time.Duration(tc.to)*time.Millisecond, 3*time.Second)
			if len(found) != tc.want {
				t.Errorf("found %v, want %d", found, tc.want)
			}
		})
	}
}
