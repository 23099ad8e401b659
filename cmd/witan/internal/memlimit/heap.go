package memlimit

import (
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// LimitHeap sets the soft limit of the Go heap unless GOMEMLIMIT does: what
// raft and its log need under full load, or the cache of a large tree, and the two
// caches of every group's database. Without a limit the heap was measured to
// grow to four times that.
//
// The limit gives way to a heap that is in use, as far as there is memory. Badger takes hundreds of
// megabytes to compact large values, and a collector that can only run again
// and again would take half of the processors: a PUT of 64 KiB costs 4,600 µs of
// CPU with a fixed limit and 2,800 with this one, in turn.
//
// What a burst of writes has left goes back to the system half a minute later.
//
// The function that is returned leaves the limit where it is then.
func (m Limit) LimitHeap(groups int) (stop func()) {
	if m.heap == 0 {
		return func() {}
	}
	l := heapLimit{floor: min(256<<20+int64(groups)*(16<<20), m.heap), ceiling: m.heap}
	l.set(l.floor)
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() { l.run(done) })
	return func() {
		close(done)
		wg.Wait()
	}
}

// heapLimit is the limit of the Go heap, bytes.
type heapLimit struct {
	floor, current, ceiling int64
}

// adjustInterval is how often the limit is reckoned anew.
const adjustInterval = 500 * time.Millisecond

func (l *heapLimit) run(done <-chan struct{}) {
	ticker := time.NewTicker(adjustInterval)
	defer ticker.Stop()
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"} /* after the last collection */, {Name: "/gc/heap/allocs:bytes"}}
	var idle idleDetector
	for {
		select {
		case <-ticker.C:
			metrics.Read(heap)
			if want := l.limitFor(int64(heap[0].Value.Uint64())); want != l.current {
				l.set(want)
			}
			if idle.becameIdle(heap[1].Value.Uint64()) {
				debug.FreeOSMemory()
			}
		case <-done:
			return
		}
	}
}

// limitFor returns the limit for a heap of which so many bytes are in use: an eighth
// more, in steps, so that it does not change all the time. With a half more a
// million keys took 507 MiB instead of 300, for no less CPU.
func (l *heapLimit) limitFor(live int64) int64 {
	const step = 16 << 20
	return min(max(l.floor, (live+live/8+step-1)/step*step), l.ceiling)
}

func (l *heapLimit) set(limit int64) {
	l.current = limit
	debug.SetMemoryLimit(limit)
}

// idleDetector tells when little is allocated any more after much was. Badger keeps the
// buffers of its compactions for so long, and Go collects them when it
// next needs memory, or after two minutes: a million keys of 1 KB just written
// were 900 MiB, of which 300 are used.
type idleDetector struct {
	reportedAt uint64 // what had been allocated in all when the last lull was told of
	quietSince uint64 // and when quiet began
	quiet      time.Duration
}

// becameIdle is told every memoryEvery how much has been allocated in all, bytes.
func (l *idleDetector) becameIdle(allocated uint64) bool {
	const burst, little, after = 64 << 20, 8 << 20, 20 * time.Second
	l.quiet += adjustInterval
	if allocated-l.quietSince > little {
		l.quietSince, l.quiet = allocated, 0
	}
	if l.quiet < after || allocated-l.reportedAt < burst {
		return false
	}
	l.reportedAt = allocated
	return true
}
