package badgerguard

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// ErrDamaged means that the files of a database are corrupt or incomplete. Errors that leave the
// data intact, such as a full disk, never wrap it.
var ErrDamaged = errors.New("store: the database is damaged")

// DB is an open Badger database and its guards.
//
// Only one goroutine at a time may write, that is, use a Writer, Commit, Rotate or a method that
// collects the value log. The other methods are safe for concurrent use until Close or Destroy is
// called.
//
// Lock order: poll.mu, then highWater.mu. compacting, then compactions.mu. Neither of the last two
// is held together with one of the first.
type DB struct {
	// Badger is for reading; check ReadErr after each read. Writes to it bypass the guards. Its
	// options change, so only the goroutine that writes, or the holder of compacting, may read them.
	Badger *badger.DB

	// Constant after Open.
	dir           string
	room          func()       // Options.Room
	headroom      func() int64 // Options.Headroom
	unregister    func()       // undoes registerDir
	leastMemtable int64        // size in bytes while little is written
	mostMemtable  int64        // and otherwise
	oversized     bool         // mostMemtable is larger than requested
	levels        int          // their number
	quickOpen     bool         // Options.QuickOpen
	threshold     int          // values of at least this size go to the value log
	leastLogged   int64        // no smaller value is in the value log, whatever threshold was
	tableAtOpen   uint64       // highest table number in the manifest before Badger opened it
	polled        polledFields

	failure     *firstError
	compactions *compactionGuard
	valueWrites *valueWrites
	highWater   *highWater
	poll        pollState
	rate        writeRate
	resting     atomic.Bool  // nothing was written since Rest, so no new table is expected
	rewrites    atomic.Int64 // value logs rewritten since the last Rotate

	compacting sync.Mutex // held during the compactions that this package starts
	takenOver  bool       // Badger's compactors are stopped; guarded by compacting

	// Used only by the goroutine that writes.
	memtableSize int64 // of the active memtable and the following ones
	active       activeMemtable
	pointers     []keySpan // hold all keys that point into the value log, unless written is set
	written      bool      // since Open
	values       valueLogs
}

// Dir returns the directory of the database.
func (d *DB) Dir() string { return d.dir }

// Err returns the first failure that Badger did not report to a caller, or nil. After a failure,
// writes that seemed to succeed may not be on disk.
func (d *DB) Err() error { return d.failure.get() }

// Failed returns a channel that is closed when Err becomes non-nil.
func (d *DB) Failed() <-chan struct{} { return d.failure.done }

// ReadErr returns an error if a finished compaction has lost a table. Reads may then return old
// versions or miss keys, and their results must be discarded. It usually costs two atomic loads.
func (d *DB) ReadErr() error { return d.compactions.err() }

// Close closes the database. If a table was lost, it returns that error and leaves Badger open
// with its compactions blocked, so that the files needed for the rollback are kept. It also leaves
// Badger open after a failed fsync of new values. It returns any failure that occurs while it runs,
// because nobody asks a closed database for Err.
func (d *DB) Close() error {
	hadFailed := d.Err() != nil
	err := d.stop()
	if err == nil {
		// Badger has written its last memtable to a table.
		if m, err := readManifest(d.dir); err == nil {
			_, highest := m.live()
			d.recordProgress(progress{table: highest})
		}
		if !hadFailed {
			err = d.Err()
		}
	}
	return errors.Join(err, d.releaseFiles())
}

// Destroy closes the database and removes its directory.
func (d *DB) Destroy() error {
	return errors.Join(d.stop(), d.releaseFiles(), os.RemoveAll(d.dir))
}

// stop closes Badger unless a table was lost or its writer is held.
func (d *DB) stop() (err error) {
	if d.valueWrites.isHeld() {
		return d.Err()
	}
	if d.compactions.beforeClose() {
		err = d.awaitBadger(d.Badger.Close)
		d.compactions.afterClose()
	}
	return errors.Join(err, d.compactions.err())
}

// releaseFiles cleans up the files that belong to the guards and not to Badger.
func (d *DB) releaseFiles() error {
	d.unregister()
	if spare := memtablePath(d.dir, d.active.file+1); d.active.spare && !inUse(spare) {
		_ = os.Remove(spare) // otherwise the next Open removes it
	}
	return d.highWater.close()
}

// failureTimeout limits how long Open and Close wait for Badger after a failure.
const failureTimeout = 5 * time.Second

// awaitBadger runs call, which opens or closes Badger and may wait until a memtable is written to a
// table. If that fails, for example on a full disk, Badger retries forever. It is safe to stop
// waiting: the next Open replays the log of the memtable.
func (d *DB) awaitBadger(call func() error) error {
	done := make(chan error, 1)
	go func() { done <- call() }()
	select {
	case err := <-done:
		return err
	case <-d.Failed():
	}
	select {
	case err := <-done:
		return err
	case <-time.After(failureTimeout):
		return d.Err()
	}
}

// firstError holds the first of several errors. It is safe for concurrent use.
type firstError struct {
	err  atomic.Pointer[error]
	done chan struct{} // closed when err is set
}

func newFirstError() *firstError { return &firstError{done: make(chan struct{})} }

// set stores err unless it is nil or an error is already stored.
func (f *firstError) set(err error) {
	if err != nil && f.err.CompareAndSwap(nil, &err) {
		close(f.done)
	}
}

func (f *firstError) get() error {
	if err := f.err.Load(); err != nil {
		return *err
	}
	return nil
}
