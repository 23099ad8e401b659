package badgerguard

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
)

// Limits bounds the compactions that this package starts.
type Limits struct {
	// Room returns how many bytes may be written to the disk now.
	Room func() int64
	// Interrupted returns an error if the work should end.
	Interrupted func() error
}

// compactor does the work of Badger's compactors, in steps whose output fits beside their input.
// Its methods need DB.compacting, and Badger's compactors must be stopped.
type compactor struct {
	*DB
	Limits
	last    int     // number of the last level
	share   float64 // of the room, which one compaction should stay within
	routine bool    // only compactions that Badger would do too are asked for
	skipped bool    // a compaction did not fit, or was not safe
}

func (d *DB) newCompactor(l Limits) *compactor {
	return &compactor{DB: d, Limits: l, last: d.levels - 1, share: 0.5}
}

// takeOverLocked stops Badger's compactors or starts them again. The caller holds d.compacting.
func (d *DB) takeOverLocked(ours bool) {
	switch {
	case ours && !d.takenOver:
		stopCompactions(d.Badger)
	case !ours && d.takenOver:
		startCompactions(d.Badger)
	}
	d.takenOver = ours
}

// stallMargin is how many tables before a stall of level 0 Badger gets its compactions back. If none
// fits then, the database fails instead of blocking its writer for ever.
const stallMargin = 2

// CompactWithin keeps compactions from filling the disk, and reports whether it should be called
// again soon. The owner of the DB calls it periodically.
//
// One of Badger's compactions may rewrite the whole database, if a table has a few keys from both of
// its ends. So while a second copy would not fit into share of the room, Badger's compactors are
// stopped, and CompactWithin does the compactions that are due by their rules.
func (d *DB) CompactWithin(l Limits, share float64) (soon bool, err error) {
	d.compacting.Lock()
	defer d.compacting.Unlock()
	c := d.newCompactor(l)
	c.share, c.routine = share, true
	if err := c.ended(); err != nil {
		return false, err
	}
	var size int64
	for level := range c.last + 1 {
		d.withTables(level, func(tables []*table.Table) { size += sizeOf(tables) })
	}
	tight := float64(size) > share*float64(l.Room())
	if d.takeOverLocked(tight); !tight {
		return false, nil
	}
	err = c.compactDue()
	d.takeOverLocked(len(d.tablesOf(0)) < d.Badger.Opts().NumLevelZeroTablesStall-stallMargin)
	return !c.skipped, err
}

// Rest stops Badger's compactors if no compaction is due, and reports whether it did. Each of them
// wakes up twenty times a second to look for work. The owner of the DB must call CompactWithin when
// writes resume, which starts them again within a second.
func (d *DB) Rest() bool {
	d.compacting.Lock()
	defer d.compacting.Unlock()
	if slices.ContainsFunc(d.Badger.Levels(), func(l badger.LevelInfo) bool { return l.Score >= 1 }) {
		return false
	}
	d.takeOverLocked(true)
	d.resting.Store(true)
	return true
}

// compactDue drains level 0 if it is full, and brings the other levels down to their target sizes,
// oldest tables first.
func (c *compactor) compactDue() error {
	if err := c.drainFullLevelZero(); err != nil {
		return err
	}
	for level := 1; level < c.last; level++ {
		tables := c.tablesOf(level)
		excess := sizeOf(tables) - c.levelTargets().targetSz[level]
		slices.SortFunc(tables, func(a, b *table.Table) int { return cmp.Compare(a.MaxVersion(), b.MaxVersion()) })
		n := 0
		for ; excess > 0; n++ {
			excess -= tables[n].Size()
		}
		if err := c.forEach(level, tables[:n], c.pushDown); err != nil {
			return err
		}
	}
	return nil
}

// levelTargets returns the sizes that Badger now aims at, and the level into which it compacts level 0.
func (c *compactor) levelTargets() (t targets) {
	for _, l := range c.Badger.Levels() {
		t.targetSz, t.fileSz = append(t.targetSz, l.TargetSize), append(t.fileSz, l.TargetFileSize)
		if l.IsBaseLevel {
			t.baseLevel = l.Level
		}
	}
	return t
}

// compactorID is the number under which Badger logs our compactions. Its own are lower.
const compactorID = 200

func (c *compactor) ended() error { return errors.Join(c.Err(), c.Interrupted()) }

// forEach calls step for those of the tables that are still on their level. In between it drains
// level 0 when that fills up, because Badger would block the writer.
func (c *compactor) forEach(level int, tables []*table.Table, step func(int, *table.Table) error) error {
	for _, t := range tables {
		if err := c.drainFullLevelZero(); err != nil {
			return err
		}
		if !slices.Contains(c.tablesOf(level), t) {
			continue
		}
		if err := step(level, t); err != nil {
			return err
		}
	}
	return nil
}

func (c *compactor) drainFullLevelZero() error {
	if len(c.tablesOf(0)) < c.Badger.Opts().NumLevelZeroTables {
		return nil
	}
	return c.drainLevelZero()
}

// drainLevelZero compacts the present tables of level 0, oldest first and as many at once as fit.
func (c *compactor) drainLevelZero() error {
	rest := c.tablesOf(0)
	for n := len(rest); n > 0; n = min(n, len(rest)) {
		m := c.mergeInto(0, c.levelTargets().baseLevel, rest[:n])
		e, err := c.estimate(m)
		if err != nil {
			return err
		}
		if !c.possible(e) || n > 1 && !c.comfortable(e) {
			c.skipped = c.skipped || n == 1
			n /= 2
			continue
		}
		if err := c.run(m); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// pushDown compacts a table into the next level. A few scattered tombstones overlap all of that
// level, so a table whose compaction does not fit is split first.
func (c *compactor) pushDown(level int, t *table.Table) error {
	m := c.mergeInto(level, level+1, []*table.Table{t})
	e, err := c.estimate(m)
	if err != nil {
		return err
	}
	splits := len(m.lower) > 1 && !y.SameKey(t.Smallest(), t.Biggest()) && 2*t.Size() <= c.Room()
	switch {
	case c.possible(e) && (c.comfortable(e) || !splits):
		return c.run(m)
	case !splits:
		c.skipped = true
		return nil
	}
	parts, err := c.split(level, t)
	if err != nil {
		return err
	}
	return c.forEach(level, parts, c.pushDown)
}

const (
	splitParts = 4
	// smallestTable is the lowest target size with which Badger puts a key into a table. The table
	// then gets exactly one.
	smallestTable = 24
)

// split replaces a table by several on the same level, unless at most one of its keys is left.
func (c *compactor) split(level int, t *table.Table) ([]*table.Table, error) {
	from, to := rangeOf([]*table.Table{t})
	parts := []*table.Table{t}
	for size := t.Size(); len(parts) == 1 && size > smallestTable; {
		size = max(size/splitParts, smallestTable)
		if err := c.run(merge{from: level, to: level, lower: parts, tableSize: size}); err != nil {
			return nil, err
		}
		parts = overlapping(c.tablesOf(level), from, to)
	}
	return parts, nil
}

// possible reports whether a compaction may be done.
func (c *compactor) possible(e estimate) bool { return !e.unsafe && e.output <= max(c.Room(), 0) }

// comfortable reports whether a compaction leaves enough room for the writes that go on beside it.
func (c *compactor) comfortable(e estimate) bool {
	return float64(e.output) <= c.share*float64(max(c.Room(), 0))
}

// merge is one compaction: upper is on level from, and lower on level to. A compaction within one
// level has no upper tables.
type merge struct {
	from, to     int
	upper, lower []*table.Table
	tableSize    int64 // of the output; 0 means Badger's size for that level
}

func (c *compactor) mergeInto(from, to int, upper []*table.Table) merge {
	left, right := rangeOf(upper)
	return merge{from: from, to: to, upper: upper, lower: overlapping(c.tablesOf(to), left, right)}
}

// run makes Badger do a compaction, under the same guard as its own. An error fails the database.
func (c *compactor) run(m merge) error {
	if err := c.ended(); err != nil {
		return err
	}
	def := compactDef{
		compactorId: compactorID, t: c.levelTargets(),
		thisLevel: c.levelHandler(m.from), nextLevel: c.levelHandler(m.to), top: m.upper, bot: m.lower,
	}
	def.thisRange.left, def.thisRange.right = rangeOf(slices.Concat(m.upper, m.lower))
	def.nextRange = def.thisRange
	if m.tableSize > 0 {
		def.t.fileSz[m.to] = m.tableSize
	}
	err := runCompactDef(c.levelsController(), compactorID, m.from, def)
	if err != nil {
		c.failure.set(fmt.Errorf("store: compact: %w", err))
	}
	c.compactions.end(compactorID, err == nil)
	return c.Err()
}
