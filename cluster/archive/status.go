package archive

import (
	"cmp"
	"time"
)

// Status says how far a member's archive reaches.
type Status struct {
	// Age is the time whose changes would be lost with all machines. It stays below 10 seconds while all is well,
	// also on an idle cluster. Until the first base is saved it counts from the start of the Writer.
	Age time.Duration
	// End is the latest moment that can be restored from what this process has saved, or zero.
	End time.Time
	// Failures counts failed requests to the target, and the gaps that a slow target or a lost file has caused.
	Failures uint64
	// Error says why the last attempt to save a piece or a base has failed, or is "". It may name the target.
	Error string
	// Gaps counts the gaps that have ended. The time before the Writer's first chain is no gap.
	Gaps uint64
	// RecentGaps is the length of all gaps that have ended in the last hour.
	RecentGaps time.Duration
	// LastLoss is when the Writer last found that something else had removed its files, or zero.
	LastLoss time.Time
	// RetentionFails says that the last attempt to remove old files has failed.
	RetentionFails bool
}

// activity is a part of a Writer's work that can fail by itself.
type activity int

const (
	savingPieces activity = iota
	savingBase
	activities // their number
)

// Status is safe for concurrent use.
func (w *Writer) Status() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := Status{Age: time.Since(w.safe), End: w.end, Failures: w.failures, Gaps: w.gaps, LastLoss: w.lastLoss, RetentionFails: w.retentionFails}
	for _, gap := range w.recentGaps {
		if !isOldGap(gap) {
			s.RecentGaps += gap.To.Sub(gap.From)
		}
	}
	if err := cmp.Or(w.problems[:]...); err != nil {
		s.Error = err.Error()
	}
	return s
}

// report records the outcome of an attempt. It logs only the beginning and the end of a run of failures.
func (w *Writer) report(a activity, err error) {
	w.mu.Lock()
	before := w.problems[a]
	if w.problems[a] = err; err != nil {
		w.failures++
		w.failed.Wake()
	}
	w.mu.Unlock()
	if err != nil && before == nil {
		w.cfg.Log.Error().Err(err).Bool("base", a == savingBase).Msg("the archive cannot be written")
	} else if err == nil && before != nil {
		w.cfg.Log.Info().Bool("base", a == savingBase).Msg("the archive is written again")
	}
}

// noteIdle is for a chain whose next piece has no change. If all others are saved, nothing can be lost.
func (w *Writer) noteIdle(c *openChain) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) == 0 {
		c.safe = c.confirmed
		w.publishLocked(c)
	}
}

func (w *Writer) publishLocked(c *openChain) {
	if c.base.Seq != 0 {
		w.safe, w.end = c.safe, c.end
	}
}
