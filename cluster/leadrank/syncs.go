package leadrank

import (
	"slices"
	"time"
)

const (
	// windowSeconds is how far back syncs count.
	windowSeconds = 20
	// Figures are steady if minSeconds seconds had a sync, and the first and the last are minSpan seconds apart.
	minSeconds, minSpan = 5, 10

	// A disk is much slower than another if it takes slowFactor times as long, plus slowMargin.
	slowFactor = 3
	slowMargin = 20 * time.Millisecond

	// A request waits for several syncs of its leader, so from severeSync on clients time out. Such a leader cannot
	// wait for the window to fill: severeSeconds seconds in a row are evidence enough.
	severeSync    = 250 * time.Millisecond
	severeSeconds = 4
)

// syncTimes are the lower and upper quartile of a member's recent syncs. They are 0 if there were none.
type syncTimes struct{ low, high time.Duration }

// muchSlower compares the good times of s with the bad times of other, so that noise decides nothing.
func (s syncTimes) muchSlower(other syncTimes) bool {
	return other.high > 0 && s.low > slowFactor*other.high+slowMargin
}

// window sums up the syncs of each recent second. All seconds weigh the same, because a disk that has become
// slow makes far fewer syncs than before. A stall counts only in the second in which it ends.
type window [windowSeconds]struct {
	second, count int64
	sum           time.Duration
}

func (w *window) add(second int64, took time.Duration) {
	slot := &w[second%windowSeconds]
	if slot.second != second {
		slot.second, slot.count, slot.sum = second, 0, 0
	}
	slot.count++
	slot.sum += took
}

// times returns the quartiles of the seconds' means, or higher figures while syncs are severe. The upper figure
// rises at once and the lower only after severeSeconds, so of disks that turn slow together none looks slower.
func (w *window) times(now int64) (s syncTimes, steady bool) {
	means, first, last := make([]time.Duration, 0, windowSeconds), now, int64(0)
	for second := max(now-windowSeconds+1, 0); second <= now; second++ {
		if slot := w[second%windowSeconds]; slot.count > 0 && slot.second == second {
			means = append(means, max(slot.sum/time.Duration(slot.count), 1))
			first, last = min(first, second), second
		}
	}
	n := len(means)
	if n == 0 {
		return s, false
	}
	latest := means[max(n-severeSeconds, 0):]
	best, worst := slices.Min(latest), slices.Max(latest)
	if len(latest) == severeSeconds && best >= severeSync {
		return syncTimes{best, worst}, true
	}
	newest := means[n-1]
	slices.Sort(means)
	if s = (syncTimes{means[n/4], means[n-1-n/4]}); newest >= severeSync/slowFactor {
		s.high = max(s.high, newest)
	}
	return s, n >= minSeconds && last-first >= minSpan
}
