package store

import (
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/wire"
)

// firstVersion is added to an index to make the Badger version of what
// happened then. The versions below are for the ledger, which is written once
// per commit, whether or not the index has moved: below every index they may
// always be discarded, and no version is ever written twice with another value.
const firstVersion = 1 << 48

// layout says how everything in a database is laid out. It stands in front of
// the ledger. (In layouts before this one the ledger began with its own format, 1 or 2.)
const layout = 7

// oldestLayout is the oldest that this version reads. Layout 6 added removals that
// hide nodes, and 7 the times, users and batches of the history.
const oldestLayout = 5

// errLayout says that a database is no damaged one, but one of another version.
var errLayout = errors.New("the database was written by another version of this program")

// database is a Badger database and those who use it.
type database struct {
	guard  *badgerguard.DB
	badger *badger.DB
	dir    string

	outdated bool   // it had an older layout when it was opened
	ledger   uint64 // version of the newest ledger record; used by the flusher only

	mu      sync.Mutex
	holds   map[uint64]int // views by the lowest index they read
	retired bool           // close when the last view is released
	remove  bool           // and delete the directory
	err     error          // of closing
	closed  chan struct{}
}

// openDatabase opens or makes the Badger database in dir. What Badger says is
// taken for damage, but for errors of the disk: that the directory can be
// written and is nobody else's is known from its lock (openLock).
func openDatabase(dir string, opt *Options, sync bool) (*database, error) {
	return openBadger(opt.badgerOptions(dir).WithSyncWrites(sync), opt)
}

func openBadger(o badger.Options, opt *Options) (*database, error) {
	g, err := badgerguard.Open(o, badgerguard.Options{Logger: opt.Logger, Room: opt.Room})
	if err != nil {
		return nil, err
	}
	return &database{guard: g, badger: g.Badger, dir: o.Dir, holds: map[uint64]int{}, closed: make(chan struct{})}, nil
}

// hold keeps versions from low on from being discarded, and the database open.
func (d *database) hold(low uint64) {
	d.mu.Lock()
	d.holds[low]++
	d.mu.Unlock()
}

// release undoes a hold. The last one of a retired database closes it.
func (d *database) release(low uint64) {
	d.mu.Lock()
	if d.holds[low]--; d.holds[low] == 0 {
		delete(d.holds, low)
	}
	last := d.retired && len(d.holds) == 0
	d.mu.Unlock()
	if last {
		d.close()
	}
}

// lowest returns the lowest index that a view holds, limit if none is lower.
func (d *database) lowest(limit uint64) uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	for low := range d.holds {
		limit = min(limit, low)
	}
	return limit
}

// retire closes the database as soon as nobody uses it; no more holds are
// taken on it. With remove its directory is deleted then. wait on closed.
func (d *database) retire(remove bool) {
	d.mu.Lock()
	d.retired, d.remove = true, remove
	last := len(d.holds) == 0
	d.mu.Unlock()
	if last {
		d.close()
	}
}

func (d *database) close() {
	if d.remove {
		d.err = d.guard.Destroy()
	} else {
		d.err = d.guard.Close()
	}
	close(d.closed)
}

// writeLedger makes a new ledger record durable. It is a transaction of its
// own, begun when the versions it vouches for are safe: entries of different
// versions get no transaction markers from Badger and are logged in the order
// of a Go map, so that within one transaction a power cut could keep the
// ledger and lose the versions.
func (d *database) writeLedger(record []byte) error {
	if err := d.guard.Commit(ledgerKey, append([]byte{layout}, record...), d.ledger+1); err != nil {
		return fmt.Errorf("store: write ledger: %w", err)
	}
	d.ledger++
	return nil
}

// readLedger returns the newest ledger record, or io.EOF if there is none.
func (d *database) readLedger() (string, error) {
	txn := d.badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get([]byte(ledgerKey))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return "", io.EOF
	}
	if err != nil {
		return "", fmt.Errorf("store: read ledger: %w", err)
	}
	d.ledger = item.Version()
	record, err := itemValue(item)
	if err != nil {
		return "", err
	}
	if record == "" {
		return "", wire.ErrMalformed
	}
	if record[0] < oldestLayout || record[0] > layout {
		return "", fmt.Errorf("%w: its layout is %d, this version reads %d", errLayout, record[0], layout)
	}
	d.outdated = record[0] < layout
	return record[1:], nil
}

// discardBelow lets Badger forget versions that are older than the newest one
// at index.
func (d *database) discardBelow(index uint64) { d.badger.SetDiscardTs(firstVersion + index) }

// databaseDir returns where the database numbered seq is.
func databaseDir(dir string, seq uint64) string {
	return filepath.Join(dir, fmt.Sprintf("db-%d", seq))
}
