package archive

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"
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
	// Each start adds a base. Beyond 2 × keep + 4 the shortest stretches go, except for the newest two.
	for len(kept)-keep-4 > keep {
		shortest := 0
		for i := 1; i < len(kept)-2; i++ {
			if kept[i].base.Chain != kept[i-1].base.Chain && kept[i].length < kept[shortest].length {
				shortest = i
			}
		}
		kept = slices.Delete(kept, shortest, shortest+1)
	}
	return kept
}

// runRetention removes old files after each base, until ctx ends.
func (w *Writer) runRetention(ctx context.Context) {
	for {
		select {
		case <-w.based:
		case <-ctx.Done():
			return
		}
		w.mu.Lock()
		newest := w.newestBase
		w.mu.Unlock()
		if err := w.prune(ctx, newest.Chain); err != nil && ctx.Err() == nil {
			w.countFailure()
			w.cfg.Log.Error().Err(err).Msg("old files of the archive could not be removed")
		}
	}
}

// prune applies the retention to own and to the chains before it. Later chains may still wait for their bases.
func (w *Writer) prune(ctx context.Context, own Chain) error {
	chains, err := listChains(ctx, w.cfg.Target, own)
	if err != nil {
		return err
	}
	chains = slices.DeleteFunc(chains, func(c Chain) bool { return c != own && c.Number >= own.Number })
	var all []stretch
	for _, c := range chains {
		more, err := listStretches(ctx, w.cfg.Target, c)
		if err != nil || c == own && len(more) == 0 { // the listing does not show the new base
			return err
		}
		all = append(all, more...)
	}
	kept := retained(all, w.cfg.Keep, w.cfg.Interval)
	for _, c := range chains {
		firstKept := uint64(math.MaxUint64)
		if i := slices.IndexFunc(kept, func(s stretch) bool { return s.base.Chain == c }); i >= 0 {
			firstKept = kept[i].base.Seq
		}
		err = cmp.Or(err, removeBefore(ctx, w.cfg.Target, c, c.Folder(), firstKept))
	}
	return err
}

// listChains returns the chains with the member, cluster and founding of like, oldest first.
func listChains(ctx context.Context, t Target, like Chain) (chains []Chain, _ error) {
	_, folders, err := listFolder(ctx, t, like.parent())
	for _, folder := range folders {
		if c, ok := parseChain(folder); ok {
			chains = append(chains, c)
		}
	}
	slices.SortStableFunc(chains, func(a, b Chain) int { return cmp.Compare(a.Number, b.Number) })
	return chains, err
}

// listStretches lists only the last pieces of a chain, however long it is.
func listStretches(ctx context.Context, t Target, c Chain) ([]stretch, error) {
	bases, folders, err := listFolder(ctx, t, c.Folder())
	var pieces []Name
	for i := len(folders) - 1; i >= 0 && len(pieces) == 0 && err == nil; i-- {
		pieces, _, err = listFolder(ctx, t, folders[i])
	}
	var end time.Time
	if len(pieces) > 0 {
		end = pieces[len(pieces)-1].To
	}
	stretches := make([]stretch, len(bases))
	for i, base := range slices.Backward(bases) {
		stretches[i], end = stretch{base, max(end.Sub(base.To), 0)}, base.To
	}
	return stretches, err
}

// removeBefore removes the files below a folder of c whose Seq is less than seq. It begins with the
// bases and stops at an error, so that no base is left without its pieces.
func removeBefore(ctx context.Context, t Target, c Chain, folder string, seq uint64) error {
	files, folders, err := listFolder(ctx, t, folder)
	for _, n := range files {
		if err == nil && n.Seq < seq {
			err = cmp.Or(t.Remove(ctx, n.String()), ctx.Err())
		}
	}
	for _, sub := range folders {
		if err == nil && sub <= c.pieceFolder(seq) {
			err = removeBefore(ctx, t, c, sub, seq)
		}
	}
	return err
}
