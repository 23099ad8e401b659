package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/witan-kv/witan/internal/durable"
	"github.com/witan-kv/witan/store/internal/wire"
)

// ErrDamaged says that there is a database but it cannot be opened or read as
// one of ours. The directory should be set aside and the replica rebuilt from
// its log, a snapshot or its peers; it must not be started empty.
var ErrDamaged = errors.New("store: the database is damaged")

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
	badger *badger.DB
	dir    string
	heard  badgerLogger
	room   func() // Options.Room
	forget func() // undoes allocateFiles

	outdated bool // it had an older layout when it was opened

	testifying sync.Mutex // guards said and writes of witness
	witness    *os.File
	said       witness
	manifest   uint64 // highest number of a table in the manifest when it was opened
	noted      int64  // how long the manifest was when the witness was told of tables
	again      bool   // it is to be told again

	memtable  int64 // size of a memtable
	threshold int   // size from which on a value is in the value log
	roomy     bool  // opened with a larger memtable than asked for; see largerMemtable

	// Used by the committer only.
	ledger uint64 // version of the newest ledger record
	marks  memtableMarks
	big    int64 // bytes that went into the value log since it was last collected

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

func openBadger(o badger.Options, opt *Options) (_ *database, err error) {
	dir := o.Dir
	var forget func()
	defer func() {
		// Badger panics on some damage; the caller must be able to set the
		// directory aside whatever the damage is.
		if r := recover(); r != nil {
			err = openFailed(dir, fmt.Errorf("%v", r))
		}
		if err != nil && forget != nil {
			forget()
		}
	}()
	manifest, err := mendFiles(dir, opt)
	if err != nil {
		return nil, err
	}
	if forget, err = allocateFiles(dir, opt.Room); err != nil {
		return nil, err
	}
	roomy := largerMemtable(dir, o.MemTableSize) && o.MemTableSize < memtableBytes
	if roomy {
		o = o.WithMemTableSize(memtableBytes)
	}
	heard := newBadgerLogger(dir, opt)
	b, err := badger.OpenManaged(o.WithLogger(heard))
	if err != nil {
		return nil, openFailed(dir, err)
	}
	heard.compactions.opened(b)
	d := &database{
		badger: b, dir: dir, heard: heard, manifest: manifest, roomy: roomy,
		memtable: o.MemTableSize, threshold: int(o.ValueThreshold), room: opt.Room, forget: forget,
		holds: map[uint64]int{}, closed: make(chan struct{}),
	}
	d.marks.file = newestMemtable(dir)
	if d.witness, d.said, err = openWitness(dir); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return d, nil
}

// mendFiles makes the files of a database fit for Badger, or says why they are not, and
// returns the highest number of a table in the manifest.
func mendFiles(dir string, opt *Options) (manifest uint64, err error) {
	if err := tidy(dir); err != nil {
		return 0, fmt.Errorf("store: open %s: %w", dir, err)
	}
	restored, err := takeBack(dir)
	if err != nil {
		return 0, err
	}
	if restored > 0 {
		opt.Logger.Warn().Str("dir", dir).Int("tables", restored).Msg("a compaction that may not have been complete was taken back")
	}
	if manifest, err = checkFiles(dir); err != nil {
		return 0, err
	}
	// A crash may have come between a change and its fsync. The witness will be told of all tables that there are now.
	if err := durable.Sync(manifestPath(dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	return manifest, nil
}

// lastTable returns the highest number of a table that the manifest of a closed database speaks of.
func (d *database) lastTable() uint64 {
	m, err := readManifest(d.dir)
	if err != nil {
		return 0
	}
	_, highest := m.live()
	return highest
}

// checkFiles verifies what Badger does not, and returns the highest number of a table in the manifest.
func checkFiles(dir string) (manifest uint64, err error) {
	m, err := readManifest(dir)
	if err != nil {
		return 0, err
	}
	if m.missing {
		return 0, checkEmpty(dir)
	}
	live, highest := m.live()
	if err := checkTables(dir, live); err != nil {
		return 0, err
	}
	return highest, checkMemtables(dir)
}

// checkEmpty returns ErrDamaged if a database without a manifest has data: Badger makes
// the manifest first, and would make another one and remove what that does not name.
func checkEmpty(dir string) error {
	for _, pattern := range []string{"*.sst", "*.mem", "*.vlog"} {
		if files, _ := filepath.Glob(filepath.Join(dir, pattern)); len(files) > 0 {
			return fmt.Errorf("store: %s has %s and no MANIFEST: %w", dir, filepath.Base(files[0]), ErrDamaged)
		}
	}
	return nil
}

// openFailed tells damage from a disk that is full, failing or not ours: then the data may be sound.
func openFailed(dir string, err error) error {
	for _, e := range []error{
		syscall.EIO, syscall.ENOSPC, syscall.EROFS, syscall.EACCES, syscall.EPERM, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM,
	} {
		// Badger has some errors as text only.
		if errors.Is(err, e) || strings.Contains(err.Error(), e.Error()) {
			return fmt.Errorf("store: open %s: %w", dir, err)
		}
	}
	return fmt.Errorf("store: open %s: %w: %w", dir, err, ErrDamaged)
}

// Small tables, because a compaction holds up to some twenty that it makes in
// memory, not compressed: with tables of 2 MB (Badger's default) a million keys of 1 KB that
// compress well took 1,180 MiB when they had just been written, with 512 KB 540, and no longer.
func badgerOptions(dir string) badger.Options {
	return badger.DefaultOptions(dir).
		WithDetectConflicts(false).
		WithMemTableSize(memtableBytes).WithNumMemtables(2).
		WithNumCompactors(2).WithNumLevelZeroTables(4).
		WithBlockCacheSize(8 << 20).WithIndexCacheSize(8 << 20).
		WithCompression(options.Snappy).
		WithChecksumVerificationMode(options.OnBlockRead).WithVerifyValueChecksum(true).
		WithValueThreshold(bigValue).WithValueLogFileSize(valueLogSize).
		WithNumVersionsToKeep(1).WithNumGoroutines(1).
		WithBaseTableSize(512 << 10).
		WithMetricsEnabled(false).
		WithBypassLockGuard(true) // the store has a lock of its own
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
	if d.heard.compactions.closes() {
		d.err = d.closeBadger()
		d.heard.compactions.closed()
	}
	if d.err = errors.Join(d.err, d.heard.compactions.complete()); d.err == nil && !d.remove {
		d.testify(witness{table: d.lastTable()})
	}
	d.testifying.Lock()
	d.err = errors.Join(d.err, d.witness.Close())
	d.witness = nil
	d.testifying.Unlock()
	d.forget()
	if spare := memtablePath(d.dir, d.marks.file+1); d.marks.spare && !inUse(spare) {
		_ = os.Remove(spare)
	}
	if d.remove {
		d.err = errors.Join(d.err, os.RemoveAll(d.dir))
	}
	close(d.closed)
}

// closeWithin is how long a database that has failed is given to close.
const closeWithin = 5 * time.Second

// closeBadger closes the database. Badger makes a table of its last memtable, and where it cannot, on a full disk say, it tries
// for ever. What it cannot write is in its logs, and read from there at the next start.
func (d *database) closeBadger() error {
	done := make(chan error, 1)
	go func() { done <- d.badger.Close() }()
	select {
	case err := <-done:
		return err
	case <-d.heard.failed.news:
	}
	select {
	case err := <-done:
		return err
	case <-time.After(closeWithin):
		return d.failure()
	}
}

// writeLedger makes a new ledger record durable. It is a transaction of its
// own, begun when the versions it vouches for are safe: entries of different
// versions get no transaction markers from Badger and are logged in the order
// of a Go map, so that within one transaction a power cut could keep the
// ledger and lose the versions.
func (d *database) writeLedger(record []byte) error {
	if err := d.prepare(len(record) + entryOverhead); err != nil {
		return fmt.Errorf("store: write ledger: %w", err)
	}
	txn := d.badger.NewTransactionAt(math.MaxUint64, true)
	defer txn.Discard()
	err := txn.SetEntry(badger.NewEntry([]byte(ledgerKey), append([]byte{layout}, record...)))
	if err == nil {
		err = txn.CommitAt(d.ledger+1, nil)
	}
	if err != nil {
		return fmt.Errorf("store: write ledger: %w", err)
	}
	d.ledger++
	d.testify(witness{ledger: d.ledger})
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
