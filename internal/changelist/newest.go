package changelist

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"
)

// This file finds the newest rows of v3 without replaying the older ones.
//
// Watches only go forwards, and nobody knows how many revisions hold a page. So a small window at the end is replayed
// first, and a wider one if the page is not full. The window alone cannot tell which keys are busy, because their
// other changes may lie before it. Nor can a key's version, which starts again after a deletion. So the changes of
// the keys that decide the page are counted by a watch on each, and the rows are those of a whole replay.

const (
	// revisionsPerRow is the width of the first window, for each row that is needed.
	revisionsPerRow = 4
	// growth is the factor from one window to the next. The last one is at most the span divided by it, so the
	// windows add only a seventh if the whole span is needed after all.
	growth = 8
	// countsPerWindow is how often the rows of a window are replaced because their keys have turned out busy. With
	// many busy keys, a wider window finds them at a lower cost.
	countsPerWindow = 2
)

// errBusy ends the count of a key.
var errBusy = errors.New("the key is busy")

// Visit receives an edit with its revision. An error ends the replay, which returns that error.
type Visit func(revision uint64, e Edit) error

// History is the edits at and below a root, in the revisions from First to Last.
type History struct {
	First, Last uint64

	// Replay visits the edits from a revision to Last.
	Replay func(ctx context.Context, from uint64, visit Visit) error
	// ReplayKey visits the edits of one key from First to a revision.
	ReplayKey func(ctx context.Context, key string, until uint64, visit Visit) error
	// Parallel is how many calls of ReplayKey may run at once. 0 means one.
	Parallel int
}

// Fill adds as much of the end of a history as Page needs. The page then has the same rows and the same Next as if
// all of it were added, and its Busy names only keys from that end. The list must be empty.
func (l *Revisions) Fill(ctx context.Context, h History) error {
	if h.First > h.Last {
		return nil
	}
	l.totals = map[string]int{}
	widest := (h.Last - h.First + 1) / growth
	for rows := uint64(l.Query.Limit) + 1; l.Query.Limit > 0 && rows <= widest/revisionsPerRow; rows *= growth {
		if err := l.refill(ctx, h, h.Last-rows*revisionsPerRow+1); err != nil {
			return err
		}
		if settled, err := l.settle(ctx, h); settled || err != nil {
			return err
		}
	}
	return l.refill(ctx, h, h.First)
}

// refill replaces the rows with those from a revision on.
func (l *Revisions) refill(ctx context.Context, h History, from uint64) error {
	*l = Revisions{Root: l.Root, Query: l.Query, Values: l.Values, MaxBytes: l.MaxBytes, totals: l.totals}
	return h.Replay(ctx, from, func(revision uint64, e Edit) error {
		l.Add(revision, e)
		return nil
	})
}

// settle reports whether the page is full, and no older edit can change it.
func (l *Revisions) settle(ctx context.Context, h History) (bool, error) {
	for counts := 0; ; counts++ {
		l.dropBusy()
		// The row after the page gives Next, unless MaxBytes has set that.
		if len(l.rows) <= l.Query.Limit && l.page.Next == 0 {
			return false, nil
		}
		doubtful := l.doubtfulKeys()
		if len(doubtful) == 0 || counts == countsPerWindow {
			return len(doubtful) == 0, nil
		}
		if err := l.count(ctx, h, doubtful); err != nil {
			return false, err
		}
	}
}

// keyCount is a key whose changes are counted up to the newest one.
type keyCount struct {
	key     string
	newest  uint64
	changes int
}

// doubtfulKeys returns a key for each row of the page, and for the row after it, that may yet turn out to have only
// busy keys. One key that is not busy keeps a row, however many it has.
func (l *Revisions) doubtfulKeys() (doubtful []keyCount) {
	revisions := l.oldestFirst()
	revisions = revisions[max(0, len(revisions)-l.Query.Limit-1):]
	if len(revisions) <= l.allowedBusyRows() {
		return nil
	}
	newest := map[string]uint64{}
	asked := map[string]bool{}
	isDecided := func(e Edit) bool { return l.isExempt(e.Key) || asked[e.Key] || l.totals[e.Key] > 0 }
	keepsRow := func(e Edit) bool { return l.isCalm(e) && isDecided(e) }
	for _, revision := range slices.Backward(revisions) {
		edits := l.rows[revision].Edits
		for _, e := range edits {
			newest[e.Key] = max(newest[e.Key], revision)
		}
		if i := slices.IndexFunc(edits, l.isCalm); i >= 0 && !slices.ContainsFunc(edits, keepsRow) {
			key := edits[i].Key
			asked[key] = true
			doubtful = append(doubtful, keyCount{key: key, newest: newest[key]})
		}
	}
	return doubtful
}

// count adds keys to totals. Each replay ends with a revision that has an event of its key, so none has to wait until
// the server reports its progress.
func (l *Revisions) count(ctx context.Context, h History, keys []keyCount) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(h.Parallel, 1))
	for i := range keys {
		group.Go(func() error { return keys[i].read(ctx, h) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for _, k := range keys {
		l.totals[k.key] = k.changes
	}
	return nil
}

func (k *keyCount) read(ctx context.Context, h History) error {
	err := h.ReplayKey(ctx, k.key, k.newest, func(_ uint64, e Edit) error {
		if e.Matters() {
			k.changes++
		}
		if k.changes > BusyChanges {
			return errBusy
		}
		return nil
	})
	if errors.Is(err, errBusy) {
		return nil
	}
	return err
}
