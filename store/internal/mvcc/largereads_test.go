package mvcc

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestReadsAreHeavyByTheirBytesInAPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r largeReads
		for _, step := range []struct {
			name           string
			seconds, bytes int // bytes a second
			heavy          bool
		}{
			{"a steady trickle", 600, 400 << 10, false},
			{"a fleet", 1, heavyBytes, true},
			{"the caches serve it", 55, 0, true},
			{"it has ended", 10, 0, false},
			{"a steady stream", 100, 1 << 20, true},
		} {
			for range step.seconds {
				r.add(step.bytes)
				time.Sleep(time.Second)
			}
			if r.heavy.Load() != step.heavy {
				t.Errorf("%s: heavy is %t", step.name, !step.heavy)
			}
		}
	})
}

func TestLargeValueIsCachedForAFleet(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]int{"in its span": maxSpanValue, "in the node cache": 100 << 10} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newCachingEngine(t, 8<<20)
			e.layers.db.large = leastLarge
			e.write("/a", strings.Repeat("v", size))
			e.Flush()
			v, _ := e.view(math.MaxUint64)
			cached := func() bool {
				_, ok, _ := v.getFromMemory([]byte(dataKey("/a")), math.MaxUint64)
				return ok
			}
			reads := 0
			for ; !cached() && reads <= heavyBytes/size+1; reads++ {
				e.read(v, "/a")
			}
			if want := (heavyBytes + size - 1) / size; reads != want {
				t.Errorf("it took %d reads to cache it, want %d", reads, want)
			}
			if _, inSpan := e.layers.ranges.get(dataKey("/a"), math.MaxUint64); inSpan != (size <= maxSpanValue) {
				t.Errorf("in its span: %t", inSpan)
			}
			e.write("/a", strings.Repeat("w", size))
			if e.Flush(); cached() != (size <= maxSpanValue) {
				t.Errorf("its next version is cached: %t", cached())
			}
		})
	}
}
