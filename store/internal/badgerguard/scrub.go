package badgerguard

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
)

// PollInterval is how often the owner of a DB should call Poll.
const PollInterval = 100 * time.Millisecond

// Intervals in calls of Poll.
const (
	recordEvery  = 10  // the newest table is recorded even if the database rests
	releaseEvery = 100 // the pages of value logs are released; those in use then cost a page fault each
	scrubEvery   = 200 // one table and scrubValueBytes are verified
)

// releaseLogs is the number of new value logs after which pages are released before releaseEvery.
const releaseLogs = 4

// scrubValueBytes is how much of the entries one step of the scrub reads in order to verify their values.
const scrubValueBytes = 4 << 20

// pollState is the state that Poll keeps between calls.
type pollState struct {
	mu          sync.Mutex
	calls       int
	scrubbed    uint64 // number of the table that was verified last
	nextValue   []byte // key from which values are verified next
	unverified  []byte // key at which VerifyValues has stopped, or nil
	faults      uint64 // of the process, when pages were last released
	activeLog   uint32 // the active value log, when readahead was last restored
	releasedLog uint32 // the active value log, when pages were last released
}

// Poll does the periodic checks: it records new tables in the high-water mark, and every 20
// seconds it scrubs one table and some values, that is, verifies them again to find bit rot. It also
// continues VerifyValues, releases the pages of value logs and restores their readahead. It returns
// Err, or ErrDamaged for a damaged table or value.
func (d *DB) Poll() (err error) {
	if err := d.Err(); err != nil {
		return err
	}
	p := &d.poll
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls++
	d.rate.add(-drainBytes)
	due := p.calls%recordEvery == 0
	if due || !d.resting.Load() {
		d.recordProgress(progress{table: d.newestTable()})
	}
	if d.Badger.IsClosed() {
		return nil
	}
	d.restoreReadaheadLocked()
	// Overwrites touch the same pages again and again, and so keep them. A fill, a backup and a verification touch
	// each page once, and would make the whole store resident.
	if p.calls%releaseEvery == 0 || p.activeLog >= p.releasedLog+releaseLogs || due && (d.resting.Load() || p.unverified != nil) {
		p.releasedLog = p.activeLog
		d.releasePagesLocked()
	}
	if p.unverified != nil {
		p.unverified, err = d.verifyValues(p.unverified, scrubValueBytes)
	}
	if err != nil || p.calls%scrubEvery != 0 {
		return err
	}
	err = d.scrubLocked()
	if err == nil && !d.Badger.IsClosed() {
		p.nextValue, err = d.verifyValues(p.nextValue, scrubValueBytes)
	}
	return err
}

// newestTable returns the highest number of a table that is in use. Badger uses a table only after it
// has synced the manifest, so the number is safe to record.
func (d *DB) newestTable() (highest uint64) {
	if d.Badger.IsClosed() {
		return 0
	}
	for level := range d.levels {
		d.withTables(level, func(tables []*table.Table) {
			for _, t := range tables {
				highest = max(highest, t.ID())
			}
		})
	}
	return highest
}

// scrubLocked verifies the table with the next higher number. After the last table it starts over.
func (d *DB) scrubLocked() error {
	var next uint64
	for _, t := range d.Badger.Tables() {
		if t.ID > d.poll.scrubbed && (next == 0 || t.ID < next) {
			next = t.ID
		}
	}
	d.poll.scrubbed = next
	if next == 0 {
		return nil
	}
	return d.scrubTable(next)
}

// scrubTable returns ErrDamaged if a table is damaged and still in use. A compaction may truncate and remove
// the file at any moment, but takes the table off the list first.
func (d *DB) scrubTable(number uint64) error {
	err := verifyTable(tablePath(d.dir, number))
	if !errors.Is(err, ErrDamaged) || errors.Is(err, fs.ErrNotExist) ||
		!slices.ContainsFunc(d.Badger.Tables(), func(t badger.TableInfo) bool { return t.ID == number }) {
		return nil
	}
	return err
}

// VerifyChecksums makes Badger verify every block of every table. Any error is ErrDamaged.
func (d *DB) VerifyChecksums() (err error) {
	defer func() {
		if p := recover(); p != nil { // Badger panics on some kinds of damage
			err = fmt.Errorf("store: %s: %v: %w", d.dir, p, ErrDamaged)
		}
	}()
	if err := d.Badger.VerifyChecksum(); err != nil {
		return fmt.Errorf("store: %s: %w: %w", d.dir, err, ErrDamaged)
	}
	return nil
}
