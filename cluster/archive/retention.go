package archive

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"syscall"
	"time"
)

const (
	// A stretch is brief if it is shorter than the interval divided by briefDivisor: a quarter of an hour in a day.
	briefDivisor = 96
	// The stretches of a crash loop are shorter than crashLoop.
	crashLoop = 30 * time.Second
	// While saves or removals fail, retention runs after pauses, which double until the next base.
	minPrunePause = 15 * time.Second
	maxPrunePause = 15 * time.Minute
)

// stretch is a base with the pieces up to the next base, or to the end of its chain.
type stretch struct {
	base   Name
	length time.Duration
}

// retained returns the stretches to keep, of all in the order in which they were written. They add up to
// keep × interval, so neither restarts, nor downtime, nor a wrong clock ages the archive. A chain loses only its beginning.
func retained(all []stretch, keep int, interval time.Duration) []stretch {
	first := len(all)
	for intervals := 0.0; first > 0 && intervals < float64(keep); {
		first--
		intervals += min(float64(all[first].length)/float64(interval), 1)
	}
	kept := slices.Clone(all[first:])
	// Each start adds a base, so beyond 2 × keep + 4 the oldest go. Brief stretches go first, or a crash loop would
	// displace a week within minutes. The newest keep + 2 always stay.
	for len(kept)-keep-4 > keep {
		drop := leastUseful(kept[:len(kept)-keep-2], interval)
		kept = slices.Delete(kept, drop, drop+1)
	}
	return kept
}

// leastUseful returns the position of the oldest stretch that a crash loop has left, or else of the oldest that is
// brief, or else 0. Only the first stretch of a chain can go.
func leastUseful(all []stretch, interval time.Duration) int {
	for _, limit := range []time.Duration{min(crashLoop, interval/briefDivisor), interval / briefDivisor} {
		for i, s := range all {
			if s.length < limit && (i == 0 || s.base.Chain != all[i-1].base.Chain) {
				return i
			}
		}
	}
	return 0
}

// runRetention removes old files until ctx ends: after each base, and when a save fails, since the target may be full.
func (w *Writer) runRetention(ctx context.Context) {
	var (
		kept   []stretch
		paused <-chan time.Time
	)
	for pause, failed := minPrunePause, w.failed; ; {
		due := w.Status().RetentionFails
		select {
		case <-w.based:
			pause, failed, due = minPrunePause, w.failed, true
		case <-failed:
			failed = nil // until the pause ends
		case <-paused:
			if failed = w.failed; !due {
				continue
			}
		case <-ctx.Done():
			return
		}
		err := w.prune(ctx, &kept)
		if ctx.Err() != nil {
			return
		}
		if due { // or else the target may be down, which the failed save has reported
			w.reportRetention(err)
		}
		paused, pause = time.After(pause), min(2*pause, maxPrunePause)
	}
}

// reportRetention logs only the first failure of a run.
func (w *Writer) reportRetention(err error) {
	w.mu.Lock()
	before := w.retentionFails
	if w.retentionFails = err != nil; err != nil {
		w.failures++
	}
	w.mu.Unlock()
	if err != nil && !before {
		w.cfg.Log.Error().Err(err).Msg("old files of the archive could not be removed")
	}
}

// prune applies the retention to the newest chain and those before it. kept has the stretches that the last call has left.
func (w *Writer) prune(ctx context.Context, kept *[]stretch) error {
	w.mu.Lock()
	own, inUse, problem := w.newestChain, w.newestBase, errors.Join(w.problems[:]...)
	w.mu.Unlock()
	if own.Number == 0 {
		return nil
	}
	chains, err := outlineChains(ctx, w.cfg.Target, own)
	if err != nil {
		return err
	}
	var all []stretch
	for _, c := range chains {
		all = append(all, c.stretches...)
	}
	w.checkBases(*kept, all)
	if *kept = nil; len(all) == 0 {
		return nil
	}
	// On a full disk the newest stretch cannot grow to its length, so the oldest would never become surplus.
	if newest := &all[len(all)-1]; newest.length > 0 && (errors.Is(problem, syscall.ENOSPC) || errors.Is(problem, syscall.EDQUOT)) {
		newest.length = w.cfg.Interval
	}
	*kept = retained(all, w.cfg.Keep, w.cfg.Interval)
	r := remover{target: w.cfg.Target}
	for _, c := range chains {
		firstKept := uint64(math.MaxUint64)
		if i := slices.IndexFunc(*kept, func(s stretch) bool { return s.base.Chain == c.Chain }); i >= 0 {
			firstKept = (*kept)[i].base.Seq
		} else if c.Chain == own {
			continue // it waits for its base
		}
		if c.Chain == inUse.Chain { // the save of a later base may have failed after all data had arrived
			firstKept = min(firstKept, inUse.Seq)
		}
		err = cmp.Or(err, r.removeBefore(ctx, c, firstKept))
	}
	if r.bases+r.pieces > 0 {
		w.cfg.Log.Info().Int("bases", r.bases).Int("pieces", r.pieces).Time("oldestKept", (*kept)[0].base.To).Msg("old files of the archive were removed")
	}
	return err
}

// checkBases reports the bases that retention has kept, and something else has removed.
func (w *Writer) checkBases(kept, found []stretch) {
	gone := slices.DeleteFunc(slices.Clone(kept), func(k stretch) bool {
		return slices.ContainsFunc(found, func(s stretch) bool { return s.base == k.base })
	})
	if len(gone) == 0 {
		return
	}
	w.cfg.Log.Warn().Int("count", len(gone)).Str("oldest", w.cfg.Target.Path(gone[0].base.String())).Msg("bases of the archive have disappeared")
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lastLoss = time.Now()
}
