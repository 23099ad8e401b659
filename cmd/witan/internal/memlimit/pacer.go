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
)

func newPacer() *pacer { return &pacer{off: os.Getenv("GOGC") != ""} }

// adjust must be called every adjustInterval, with the total bytes allocated so far and the live heap.
func (p *pacer) adjust(allocated uint64, live int64) {
	if percent := p.next(allocated, live); percent != p.percent && !p.off {
		p.percent = percent
		debug.SetGCPercent(percent)
	}
}

// next returns the value of GOGC. It is rounded so that it rarely changes, because that stops the world.
func (p *pacer) next(allocated uint64, live int64) int {
	p.recent += int64(allocated-p.allocated) - p.recent/int64(recentWindow/adjustInterval)
	p.allocated = allocated
	live = max(live, 4<<20) // Go's least heap, and there may have been no collection yet
	growth := p.recent / collections
	const step = 25
	return int(min(max((100*growth/live+step-1)/step*step, leastPercent), mostPercent))
}
