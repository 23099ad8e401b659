package archive

import (
	"errors"
	"slices"
	"time"
)

// gapMemory is how long after its end a gap counts in Status.RecentGaps.
const gapMemory = time.Hour

// beginGap notes that the moments after the last sealed piece of c cannot be restored.
func (w *Writer) beginGap(c *openChain) {
	if w.gapFrom.IsZero() {
		w.gapFrom = c.collectedAt
	}
}

// endGap counts the open gap, if there is one.
func (w *Writer) endGap() {
	if w.gapFrom.IsZero() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.gaps++
	w.recentGaps = append(slices.DeleteFunc(w.recentGaps, isOldGap), Span{w.gapFrom, time.Now()})
	w.gapFrom = time.Time{}
}

func isOldGap(gap Span) bool { return time.Since(gap.To) > gapMemory }

// noteCaughtUp ends a run of pieces that are Behind.
func (w *Writer) noteCaughtUp() {
	w.cfg.Log.Warn().Time("from", w.clock.at(w.gapFrom)).Stringer("length", time.Since(w.gapFrom).Round(time.Millisecond)).
		Msg("the archive has a gap, because the member was too slow or had no quorum")
	w.endGap()
}

// noteBreak begins a gap that lasts until the next chain.
func (w *Writer) noteBreak(c *openChain, cause error) {
	w.beginGap(c)
	w.cfg.Log.Warn().AnErr("reason", cause).Msg("the archive has a gap, and continues with a new base")
	if errors.Is(cause, errOverflow) || errors.Is(cause, errFileGone) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.failures++
	}
}
