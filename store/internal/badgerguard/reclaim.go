package badgerguard

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/dgraph-io/badger/v4/table"
)

// Badger drops an obsolete version only when a compaction happens to rewrite its table, and it
// compacts only after writes. A disk that is too full for writes would stay full. This file runs the
// compactions that free it.

// UnflushedBytes returns an upper estimate of the size of the active memtable. Only the goroutine
// that writes may call it.
func (d *DB) UnflushedBytes() int64 {
	d.followMemtables()
	return d.active.written
}

// Rotate ends the active memtable and value log, so that compactions can reach their content. Badger
// then writes the memtable to a table in the background. If that needs more than room bytes, Rotate
// does nothing and returns false.
func (d *DB) Rotate(room int64) (done bool, err error) { return d.rotate(room, true) }

// rotate is Rotate with a choice whether the value log ends too.
func (d *DB) rotate(room int64, valueLog bool) (done bool, err error) {
	if d.UnflushedBytes()+memtableStep > room {
		return false, nil
	}
	if err := errors.Join(d.markMemtable(), d.allocateSpare()); err != nil {
		return false, fmt.Errorf("store: start a new memtable: %w", err)
	}
	d.declareLogsFull(valueLog)
	if err := d.writeMark(); err != nil { // it is the first request into the new memtable
		return false, fmt.Errorf("store: start a new memtable: %w", err)
	}
	d.followMemtables()
	d.active.marked = true
	d.rewrites.Store(0)
	d.values.unrotated = 0
	_, d.values.firstInMemtable, err = listValueLogs(d.dir)
	return err == nil, err
}

// CompactionBytes estimates the free space that Badger's own compactions may need at once. It is
// large if one key has many versions, because Badger keeps them in one table.
func (d *DB) CompactionBytes() (bytes int64) {
	for level := range d.levels {
		d.withTables(level, func(tables []*table.Table) {
			var largest int64
			for _, t := range tables {
				largest = max(largest, t.Size())
			}
			if level == 0 { // its tables are compacted together
				largest = sizeOf(tables)
			}
			bytes += largest
		})
	}
	return bytes
}

// FileBytes returns the size of the tables and of the complete value logs. It skips files that it cannot find.
func (d *DB) FileBytes() (bytes int64) {
	for level := range d.levels {
		d.withTables(level, func(tables []*table.Table) { bytes += sizeOf(tables) })
	}
	closed, _, _ := listValueLogs(d.dir)
	for _, log := range closed {
		if info, err := os.Stat(log.path(d.dir)); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// flushPoll is how often CompactTables looks whether the last memtable has become a table.
const flushPoll = 10 * time.Millisecond

// CompactTables moves all tables down to the last level, and rewrites those of that level that hold
// garbage. complete is false if it had to leave some out. It may run beside the writer, and replaces
// Badger's compactors meanwhile.
func (d *DB) CompactTables(l Limits) (complete bool, err error) {
	c := d.newCompactor(l)
	for d.flushing() {
		if err := c.ended(); err != nil {
			return false, err
		}
		time.Sleep(flushPoll)
	}
	if err := c.ended(); err != nil {
		return false, err
	}
	d.compacting.Lock()
	defer d.compacting.Unlock()
	defer d.takeOverLocked(d.takenOver)
	d.takeOverLocked(true)

	old := d.tablesOf(c.last)
	if err := c.drainLevelZero(); err != nil {
		return false, err
	}
	for level := 1; level < c.last; level++ {
		if err := c.forEach(level, d.tablesOf(level), c.pushDown); err != nil {
			return false, err
		}
	}
	err = c.forEach(c.last, old, c.rewrite)
	return !c.skipped, err
}

// worthRewriting is the share of garbage from which a table of the last level is rewritten.
const worthRewriting = 1.0 / 64

// rewrite removes the garbage from a table of the last level.
func (c *compactor) rewrite(level int, t *table.Table) error {
	m := merge{from: level, to: level, lower: []*table.Table{t}}
	e, err := c.estimate(m)
	switch {
	case err != nil || e.freesValues == 0 && e.garbage < worthRewriting:
		return err
	case c.possible(e):
		return c.run(m)
	}
	c.skipped = true
	return nil
}
