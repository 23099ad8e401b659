package memlimit

import (
	"os"
	"runtime/debug"
	"time"
)

// pacer sets GOGC by the recent allocations. Go lets the heap double between two collections, however
// long that takes. A member with few requests can afford to collect sooner. The limit of the heap holds in any case.
type pacer struct {
	off       bool   // GOGC is set
	allocated uint64 // total bytes at the last call
	recent    int64  // bytes allocated within about recentWindow
	percent   int
}

const (
	recentWindow = time.Minute
	collections  = 3 // in recentWindow, as far as the bounds below allow

	leastPercent = 50
	// Go's default. A higher value that suits a small heap would multiply a heap that grows before the next adjustment.
	mostPercent = 100

	// A small heap is mostly the fixed buffers of raft and the databases, and is cheap to collect. So a quiet member
	// with such a heap collects still sooner, which is at most every few seconds.
	smallHeap    = 24 << 20
	quietBytes   = 64 << 20 // allocated in recentWindow
	quietPercent = 25
)

func newPacer() *pacer { return &pacer{off: os.Getenv("GOGC") != ""} }

// adjust must be called every adjustInterval, with the total bytes allocated so far and the live heap.
func (p *pacer) adjust(allocated uint64, live int64) {
	if percent := p.choose(allocated, live); percent != p.percent && !p.off {
		p.percent = percent
		debug.SetGCPercent(percent)
	}
}

// choose returns the value of GOGC.
func (p *pacer) choose(allocated uint64, live int64) int {
	percent := p.next(allocated, live)
	if live > 0 && live <= smallHeap && p.recent <= quietBytes { // live is 0 before the first collection
		return quietPercent
	}
	return percent
}

// next records the allocations, and returns the value of GOGC that suits them. It is rounded so that it rarely changes,
// because that stops the world.
func (p *pacer) next(allocated uint64, live int64) int {
	p.recent += int64(allocated-p.allocated) - p.recent/int64(recentWindow/adjustInterval)
	p.allocated = allocated
	live = max(live, 4<<20) // Go's least heap, and there may have been no collection yet
	growth := p.recent / collections
	const step = 25
	return int(min(max((100*growth/live+step-1)/step*step, leastPercent), mostPercent))
}
