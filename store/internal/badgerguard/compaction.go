package badgerguard

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// compactionGuard watches over those of one database. When Badger compacts and
// cannot create one of the new tables, because an fsync of it fails say, it
// goes on without: its goroutine reports an error that it took down before there
// was any (levels.go: subcompact, 4.9.6). The keys of that table are gone, and
// lookups find older versions of them or nothing.
//
// What gives it away is that the manifest names fewer tables than were begun. They are counted
// at the end of each compaction. Until then an iterator keeps the
// old tables from being removed, so that the compaction can be taken back
// (see takeBack) when the database is opened again. A file without a name would be the other sign, and was the
// only one at first: on a full disk there is none (storm 3×4, seed 9240), and while a memtable is flushed there is one.
//
// Badger tells of compactions to its log and to nobody else: what it says there
// before it creates the first table, and when it is done, calls begin and end, in
// goroutines of the compaction.
//
// Found by storm 3×4, seed 9009: a member answered from such a store, and by
// storm 1×4, seed 9104: a member alone had nothing to mend it with.
type compactionGuard struct {
	dir       string
	failure   *firstError
	room      func()        // makes room on the disk
	open      chan struct{} // closed when the database is open
	checking  atomic.Bool   // whether a table was lost is being looked at, with mu held
	tableLost atomic.Bool   // a table was lost

	mu      sync.Mutex
	changed sync.Cond // owner or closing has changed
	owner   int       // the compactor that compacts, nobody if none does
	db      *badger.DB
	closing bool
	pins    []*badger.Iterator

	manifest       manifestReader
	live           tables // that there are by the manifest, as far as it was read
	begun, created int    // tables of this compaction: begun, and named by the manifest
}

// noCompactor is the number of no compactor.
const noCompactor = -1

func newCompactionGuard(dir string, f *firstError, room func()) *compactionGuard {
	c := &compactionGuard{dir: dir, failure: f, room: room, open: make(chan struct{}), owner: noCompactor, live: tables{}}
	c.changed.L = &c.mu
	return c
}

// afterOpen tells which database it is.
func (c *compactionGuard) afterOpen(db *badger.DB) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.db = db
	close(c.open)
}

// beforeClose is called before the database is closed. It reports whether it may be: where a
// table may be lost nothing is to be changed any more.
//
// What Badger compacts while it closes cannot be taken back if it includes what is
// flushed only then.
func (c *compactionGuard) beforeClose() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.owner != noCompactor {
		c.changed.Wait()
	}
	if c.tableLost.Load() {
		return false
	}
	c.pinTablesLocked()
	c.db, c.closing = nil, true
	c.changed.Broadcast()
	return true
}

// afterClose is called when the database is closed.
func (c *compactionGuard) afterClose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.tableLost.Load() {
		c.unpinTablesLocked()
	}
}

// unpinTablesLocked lets the old tables go. They and what else the anchors hold are removed now.
func (c *compactionGuard) unpinTablesLocked() {
	for _, it := range c.pins {
		it.Close()
	}
	c.pins = nil
}

// openTimeout is for how long a compaction waits for the database to be open. What goes on before
// cannot be taken back. It is longer than an opening takes, and the end of the wait is for an opening that waits for the
// compaction in turn: one that fails, or that flushes to a first level that is full.
const openTimeout = 10 * time.Second

// begin is called before each table of a compaction is created.
func (c *compactionGuard) begin(by int, keys uint64) {
	select {
	case <-c.open:
	case <-time.After(openTimeout):
	}
	c.enter(by, keys)
	if c.room != nil {
		c.room()
	}
}

// enter waits for a compaction's turn, which it keeps until its end, and counts the table. Compactions go
// one at a time, so that each one's tables are known.
func (c *compactionGuard) enter(by int, keys uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Once a table may be lost no compaction goes on: it would go by what is left.
	for c.owner != by && c.owner != noCompactor || c.tableLost.Load() && !c.closing {
		c.changed.Wait()
	}
	if c.owner == noCompactor {
		c.owner = by
		c.readManifestLocked()
		c.begun, c.created = 0, 0
		c.pinTablesLocked()
	}
	if keys > 0 { // or no table is made of them
		c.begun++
	}
}

// pinTablesLocked keeps all tables that there are now.
func (c *compactionGuard) pinTablesLocked() {
	if c.db == nil || c.db.IsClosed() {
		return
	}
	txn := c.db.NewTransactionAt(math.MaxUint64, false)
	c.pins = append(c.pins, txn.NewIterator(badger.IteratorOptions{AllVersions: true}))
}

// end is called when a compaction has ended.
func (c *compactionGuard) end(by int, done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.owner != by {
		return // it had nothing to create
	}
	c.checking.Store(true)
	if err := c.checkCountLocked(done); err != nil {
		c.failure.set(err)
		c.tableLost.Store(true)
	}
	c.checking.Store(false)
	if c.failure.get() == nil && !c.closing {
		c.unpinTablesLocked()
	}
	c.owner = noCompactor
	c.changed.Broadcast()
}

// checkCountLocked returns an error if the compaction that has just ended has lost a table.
func (c *compactionGuard) checkCountLocked(done bool) error {
	c.readManifestLocked()
	if !done || c.created >= c.begun {
		return nil
	}
	lost := fmt.Sprintf("%d of %d tables", c.begun-c.created, c.begun)
	if back, err := planRollback(c.dir); err == nil && back != nil {
		return fmt.Errorf("store: Badger could not create %s, and went on without; the next start takes that compaction back", lost)
	}
	return fmt.Errorf("store: Badger could not create %s, and went on without: %w", lost, ErrDamaged)
}

// err returns an error if a table was lost in any compaction that has ended.
func (c *compactionGuard) err() error {
	if c.checking.Load() {
		c.mu.Lock()
		c.mu.Unlock() //nolint:staticcheck // waits for the answer
	}
	if c.tableLost.Load() {
		return c.failure.get()
	}
	return nil
}

// readManifestLocked reads what the manifest says since it was read last, and counts the tables that compactions have made.
// In a set that names all tables there are (see manifestReader), those of memtables that were flushed meanwhile count as well.
func (c *compactionGuard) readManifestLocked() {
	sets, anew, err := c.manifest.read(c.dir)
	if err != nil {
		c.failure.set(err)
		return
	}
	for i, set := range sets {
		all := anew && i == 0
		for _, change := range set.Changes {
			if (all || isCompaction(set)) && !isDelete(change) && c.live[change.Id] == nil {
				c.created++
			}
		}
		if all {
			c.live = tables{}
		}
		c.live.apply(set)
	}
}
