package undo

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/changelist"
)

const (
	// keyBytes is about the memory that planning needs for a key, apart from its name and values.
	keyBytes = 500
	// maxOutsideKeys bounds Outside.Keys.
	maxOutsideKeys = 20
)

// Change is the net effect of the selected changes at and below the root.
type Change struct {
	Request
	Outside Outside
	Busy    []string // see Coverage

	Spared []string // the collections, such as /queues, in which a range leaves some changes alone
	Split  bool     // one of those changes has other keys too, and so is reverted only in part

	// Unverified says that the change may have further keys, which the caller may not read.
	Unverified bool

	source     Source
	edits      []*edit             // in the order of ComparePaths
	rows       map[uint64]Span     // the events of each change that was found, by its index
	expiring   map[uint64][]string // see changelist.Row, by index
	first      uint64              // the index of the earliest event
	incomplete bool                // the history has lost some keys
	moves      moves

	// lacksValues says that the changes may have removed a value that this undo cannot see, here or beyond the root.
	lacksValues bool
}

// Outside describes what the same changes did beyond the root.
type Outside struct {
	Whole Selection // reverts all of those changes when it is given without a root; nil if nothing is outside
	Count int       // of the edits that the caller may read
	Keys  []string  // some of their keys

	Unreadable bool // the caller may not read some values, and so cannot revert Whole
}

// edit is the net effect on one key.
type edit struct {
	changelist.Edit
	first uint64 // the first event of the earliest change of this key
	// contested says that another client wrote the key between two of the selected changes, or keeps rewriting it.
	contested bool
}

// Find reads the selected changes. Apart from the errors of the source, it fails with ErrNoChange, ErrUnreadable,
// a *GoneError, a *TooLargeError or an *InsideBatchError.
func Find(ctx context.Context, source Source, r Request) (*Change, error) {
	c := &Change{Request: r, source: source, rows: map[uint64]Span{}, expiring: map[uint64][]string{}, moves: moves{}}
	byKey := map[string]*edit{}
	coverage, err := source.History(ctx, Query{Root: r.Root, Selection: r.Selection}, func(row changelist.Row) error {
		return c.addRow(byKey, row)
	})
	if err != nil {
		return nil, err
	}
	if err := c.checkCoverage(coverage); err != nil {
		return nil, err
	}
	for _, e := range byKey {
		if e.Matters() {
			c.edits = append(c.edits, e)
			c.lacksValues = c.lacksValues || lacksOld(e.Edit)
		}
	}
	slices.SortFunc(c.edits, func(a, b *edit) int { return ComparePaths(a.Key, b.Key) })
	if r.Root == r.Layout.All() {
		return c, nil
	}
	return c, c.findOutside(ctx)
}

func (c *Change) mayRead(e changelist.Edit) bool { return c.MayRead == nil || c.MayRead(e) }

func (c *Change) addRow(byKey map[string]*edit, row changelist.Row) error {
	row, onlyState := c.spareServiceState(row)
	if onlyState {
		return nil
	}
	if len(row.Edits) == 0 && len(row.Expiring) > 0 { // expiring keys alone do not count as a change
		return c.addExpiring(row)
	}
	row = c.spareCollections(row)
	if row.Truncated && slices.ContainsFunc(row.Edits, removesDir) {
		return c.tooLarge(row)
	}
	if err := c.addExpiring(row); err != nil {
		return err
	}
	c.rows[row.Index] = Span{row.First, row.Index}
	c.incomplete = c.incomplete || row.Incomplete
	if c.first == 0 || row.First < c.first {
		c.first = row.First
	}
	for _, e := range row.Edits {
		if !c.mayRead(e) {
			if e.OnlyDir() { // such as /teams, which came or went with the caller's /teams/a
				continue
			}
			return ErrUnreadable
		}
		if c.Reserve != nil {
			if err := c.Reserve(keyBytes + e.Size()); err != nil {
				return err
			}
		}
		if c.watchesMoves() {
			c.moves.noteInside(e)
		}
		switch known := byKey[e.Key]; {
		case known == nil:
			byKey[e.Key] = &edit{Edit: e, first: row.First}
		case row.First < known.first:
			known.contested = known.contested || differ(e.New, known.Old)
			known.Old = e.Old
			known.first = row.First
		default:
			known.contested = known.contested || differ(known.New, e.Old)
			known.New = e.New
		}
	}
	return nil
}

// tooLarge returns the error for a truncated row.
func (c *Change) tooLarge(row changelist.Row) error {
	failure := &TooLargeError{Before: row.First - 1}
	for _, e := range row.Edits { // a directory comes before its contents
		if !c.mayRead(e) && !e.OnlyDir() {
			return ErrUnreadable
		}
		if removesDir(e) && c.mayRead(e) && !slices.ContainsFunc(failure.Dirs, func(dir string) bool { return Within(e.Key, dir) }) {
			failure.Dirs = append(failure.Dirs, e.Key)
		}
	}
	return failure
}

func lacksOld(e changelist.Edit) bool { return e.Old != nil && e.Old.Unknown }

func (c *Change) addExpiring(row changelist.Row) error {
	for _, key := range row.Expiring {
		if !c.mayRead(changelist.Edit{Key: key, Old: &changelist.State{}}) {
			continue
		}
		if c.Reserve != nil {
			if err := c.Reserve(keyBytes + len(key)); err != nil {
				return err
			}
		}
		c.expiring[row.Index] = append(c.expiring[row.Index], key)
	}
	return nil
}

// differ reports whether a listed change must have happened between two states of a key.
func differ(before, after *changelist.State) bool {
	if before != nil && before.Unknown || after != nil && after.Unknown {
		return false
	}
	return changelist.Edit{Old: before, New: after}.Matters()
}

func (c *Change) checkCoverage(coverage Coverage) error {
	if coverage.Inside != nil {
		return coverage.Inside
	}
	for _, span := range c.Selection {
		if span.First > coverage.Since {
			break
		}
		if _, found := c.rows[span.First]; !found {
			return &GoneError{Index: span.First, Coverage: coverage}
		}
		c.incomplete = c.incomplete || !c.hasEveryIndex(span)
	}
	if len(c.rows) == 0 {
		return ErrNoChange
	}
	c.Unverified = coverage.Filtered
	c.lacksValues = c.lacksValues || c.incomplete || coverage.Unseen || len(coverage.Busy) > 0
	for _, key := range slices.Compact(slices.Sorted(slices.Values(coverage.Busy))) {
		if c.mayRead(changelist.Edit{Key: key, Old: &changelist.State{}}) {
			c.Busy = append(c.Busy, key)
		}
	}
	return nil
}

// hasEveryIndex reports whether the changes that were found leave no room in a span for one that was lost.
func (c *Change) hasEveryIndex(span Span) bool {
	for index := span.Last; index >= span.First; {
		events, found := c.rows[index]
		if !found {
			return false
		}
		index = events.First - 1
	}
	return true
}

// findOutside reads the same changes again without a root. Changes in a range that have no key below the root
// belong to other clients, and do not count.
func (c *Change) findOutside(ctx context.Context) error {
	if !c.mayReachOutside() {
		return nil
	}
	found := false
	selectWhole := Select
	query := Query{Root: c.Layout.All(), Selection: c.Selection, KeysOnly: len(c.moves) == 0, Visited: c.Root}
	coverage, err := c.source.History(ctx, query, func(row changelist.Row) error {
		if _, selected := c.rows[row.Index]; !selected {
			return nil
		}
		c.lacksValues = c.lacksValues || row.Incomplete && !row.Truncated
		for _, e := range row.Edits {
			if c.Layout.Collection(e.Key) != "" {
				selectWhole = SelectEach
			}
			impliedParent := e.OnlyDir() && e.Action() != "change" && Within(c.Root, e.Key)
			if impliedParent || Within(e.Key, c.Root) && c.mayRead(e) {
				continue
			}
			found = true
			c.lacksValues = c.lacksValues || lacksOld(e)
			if err := c.noteOutside(e); err != nil {
				return err
			}
			c.Outside.Unreadable = c.Outside.Unreadable || !c.mayRead(e) && !e.OnlyDir()
			if c.mayRead(e) {
				c.Outside.add(e.Key)
			}
		}
		return nil
	})
	if c.source.IsDenied(err) {
		c.Unverified = true
		return nil
	}
	c.Unverified = coverage.Filtered
	c.lacksValues = c.lacksValues || len(coverage.Busy) > 0
	if found {
		c.Outside.Whole = selectWhole(slices.Collect(maps.Values(c.rows)))
	}
	return err
}

// mayReachOutside is false for a single write in v2, unless it may have deleted a directory above the root.
func (c *Change) mayReachOutside() bool {
	if c.Layout == V3 || len(c.rows) > 1 {
		return true
	}
	if _, single := c.rows[c.first]; !single {
		return true
	}
	if strings.Count(c.Root, "/") > 1 {
		return len(c.edits) == 0 || c.edits[0].New == nil
	}
	return false
}

func (o *Outside) add(key string) {
	o.Count++
	if len(o.Keys) < maxOutsideKeys {
		o.Keys = append(o.Keys, key)
	}
}

// Contest makes later plans treat a key as a conflict, whatever its value. It is for a key that is rewritten with
// the same value so often that no conditional write succeeds.
func (c *Change) Contest(key string) {
	if i, found := slices.BinarySearchFunc(c.edits, key, func(e *edit, key string) int { return ComparePaths(e.Key, key) }); found {
		c.edits[i].contested = true
	}
}
