package harness

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	stallInterval = 100 * time.Millisecond
	// minStall is the delay per interval that is ordinary scheduling.
	minStall = 20 * time.Millisecond
)

// MeasureStalls records when the machine holds up the tester or a member, until stop is called. The tester shows
// that by waking late, which covers a frozen virtual machine and the simulated disks too. A member shows it by a
// thread that waits for a core. Members that sleep, pause or wait for a disk do not count.
func (r *Run) MeasureStalls(ctx context.Context) (stop func() history.Stalls) {
	ctx, cancel := context.WithCancel(ctx)
	r.Defer(cancel)
	var stalls history.Stalls
	var done sync.WaitGroup
	done.Go(func() {
		last, waited := r.Now(), procs.RunQueueWaits()
		for Sleep(ctx, stallInterval) == nil {
			waits, now := procs.RunQueueWaits(), r.Now()
			longest := now - last - stallInterval
			for thread, wait := range waits {
				longest = max(longest, wait-waited[thread])
			}
			if longest > minStall {
				stall := history.Stall{Begin: now - longest, End: now}
				if n := len(stalls); n > 0 { // the kernel reports a wait when it is over, so it may reach back
					stall.Begin = max(stall.Begin, stalls[n-1].End)
				}
				stalls = append(stalls, stall)
			}
			last, waited = now, waits
		}
	})
	return func() history.Stalls {
		cancel()
		done.Wait()
		r.Report.SetFigure("machine stalled s", stalls.Within(0, history.Never).Seconds())
		return stalls
	}
}
