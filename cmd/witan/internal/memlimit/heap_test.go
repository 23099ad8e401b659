package memlimit

import "testing"

func TestLimitFollowsLiveHeap(t *testing.T) {
	l := heapLimit{floor: 272 << 20, ceiling: 1 << 30}
	for _, tt := range []struct{ live, want int64 }{
		{0, 272},
		{30, 272},
		{241, 272},
		{242, 288},
		{690, 784},
		{1000, 1024},
	} {
		if got := l.limitFor(tt.live<<20, 0); got != tt.want<<20 {
			t.Errorf("%d MiB in use: a limit of %d MiB, want %d", tt.live, got>>20, tt.want)
		}
	}
	if got := l.limitFor(200<<20, 200<<20); got < 450<<20 {
		t.Errorf("a limit of %d MiB leaves no room beside 400 MiB of heap and stacks", got>>20)
	}
}

func TestIdleAfterBurst(t *testing.T) {
	var l idleDetector
	var allocated uint64
	reports := func(ticks int, each uint64) (n int) {
		for range ticks {
			allocated += each
			if l.becameIdle(allocated) {
				n++
			}
		}
		return n
	}
	if n := reports(100, 1<<10); n != 0 {
		t.Errorf("%d reports after nothing", n)
	}
	if n := reports(100, 10<<20); n != 0 {
		t.Errorf("%d reports in a burst", n)
	}
	if n := reports(39, 100<<10); n != 0 {
		t.Errorf("%d reports in less than 20 s", n)
	}
	if n := reports(500, 100<<10); n != 1 {
		t.Errorf("%d reports after a burst", n)
	}
}
