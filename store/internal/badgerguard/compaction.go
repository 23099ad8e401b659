package badgerguard

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// compactionGuard detects a compaction that has lost a table.
//
// If a compaction cannot create one of its output tables, Badger 4.9.6 drops the error and
// continues without the table (levels.go, subcompact). Reads of its keys then return older
// versions or nothing. The guard compares the number of tables that the compaction began with the
// number that it added to the manifest. Until then an iterator pins the input tables, so that the
// next Open can roll the compaction back.
//
// The logger calls begin and end from the goroutines of the compaction.
type compactionGuard struct {
	dir       string
	failure   *firstError
	room      func()        // Options.Room; may be nil
	open      chan struct{} // closed when the database is open
	checking  atomic.Bool   // end is counting tables, with mu held
	tableLost atomic.Bool   // never reset

	mu      sync.Mutex
	changed sync.Cond // owner or closing has changed
	owner   int       // the compactor that may run, or noCompactor
	db      *badger.DB
	closing bool
	pins    []*badger.Iterator

	manifest       manifestReader
	live           tables // according to the part of the manifest read so far
	begun, created int    // tables of this compaction: announced, and in the manifest
}

// noCompactor is the owner while no compaction runs.
const noCompactor = -1

func newCompactionGuard(dir string, f *firstError, room func()) *compactionGuard {
	c := &compactionGuard{dir: dir, failure: f, room: room, open: make(chan struct{}), owner: noCompactor, live: tables{}}
	c.changed.L = &c.mu
	return c
}

// afterOpen releases the compactions that Badger started while it was opening.
func (c *compactionGuard) afterOpen(db *badger.DB) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.db = db
	close(c.open)
}

// beforeClose waits for the running compaction and reports whether Badger may be closed. After
// the loss of a table it may not, because the files must not change any more.
//
// No iterator can be created while Badger closes, so beforeClose pins all tables now. A
// compaction that includes the memtable flushed during the close cannot be rolled back.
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

// afterClose unpins the tables, unless a rollback needs them.
func (c *compactionGuard) afterClose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.tableLost.Load() {
		c.unpinTablesLocked()
	}
}

// unpinTablesLocked closes the iterators. Badger then removes the obsolete tables and logs.
func (c *compactionGuard) unpinTablesLocked() {
	for _, it := range c.pins {
		it.Close()
	}
	c.pins = nil
}

// openTimeout limits how long a compaction waits for Open, before which tables cannot be pinned.
// The limit prevents a deadlock: Open itself waits for compactions when it fails, and when it
// flushes a memtable to a full level 0.
const openTimeout = 10 * time.Second

// begin is called before each table of a compaction is created.
func (c *compactionGuard) begin(compactor int, keys uint64) {
	select {
	case <-c.open:
	case <-time.After(openTimeout):
	}
	c.enter(compactor, keys)
	if c.room != nil {
		c.room()
	}
}

// enter waits until the compactor is the owner, and counts its table. Compactions run one at a
// time, so that each new table in the manifest belongs to a known compaction.
func (c *compactionGuard) enter(compactor int, keys uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// After the loss of a table, further compactions would work on incomplete data.
	for c.owner != compactor && c.owner != noCompactor || c.tableLost.Load() && !c.closing {
		c.changed.Wait()
	}
	if c.owner == noCompactor {
		c.owner = compactor
		c.readManifestLocked()
		c.begun, c.created = 0, 0
		c.pinTablesLocked()
	}
	if keys > 0 { // Badger does not create an empty table
		c.begun++
	}
}

// pinTablesLocked prevents Badger from removing the files of the current tables.
func (c *compactionGuard) pinTablesLocked() {
	if c.db == nil || c.db.IsClosed() {
		return
	}
	txn := c.db.NewTransactionAt(math.MaxUint64, false)
	c.pins = append(c.pins, txn.NewIterator(badger.IteratorOptions{AllVersions: true}))
}

// end is called after a compaction. done is false if Badger has reported it as failed.
func (c *compactionGuard) end(compactor int, done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.owner != compactor {
		return // the compaction had no output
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
		return fmt.Errorf("store: Badger could not create %s in a compaction; the next start rolls it back", lost)
	}
	return fmt.Errorf("store: Badger could not create %s in a compaction: %w", lost, ErrDamaged)
}

// err returns an error if a table was lost in any compaction that has ended.
func (c *compactionGuard) err() error {
	if c.checking.Load() {
		c.mu.Lock()
		c.mu.Unlock() //nolint:staticcheck // waits for end to finish counting
	}
	if c.tableLost.Load() {
		return c.failure.get()
	}
	return nil
}

// readManifestLocked reads the new changes in the manifest and counts the tables created by
// compactions. If Badger has rewritten the manifest, the origin of a table is unknown, and
// flushed memtables are counted too.
func (c *compactionGuard) readManifestLocked() {
	sets, rewritten, err := c.manifest.read(c.dir)
	if err != nil {
		c.failure.set(err)
		return
	}
	for i, set := range sets {
		all := rewritten && i == 0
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
