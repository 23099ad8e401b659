package badgerguard

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"syscall"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/testseam"
	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/internal/util/durable"
)

// Options connects a DB to its owner.
type Options struct {
	// Logger receives Badger's messages.
	Logger zerolog.Logger
	// Room may free disk space. It is called before a compaction creates a table and when the
	// disk is full, from several goroutines. If it is nil, a full disk is an immediate error.
	Room func()
	// Headroom returns how many bytes the collection of value logs may write to the disk now, before
	// it frees any. Nil means no limit.
	Headroom func() int64
	// ValueThreshold, if not 0, replaces the constant of that name. It must not rise between two opens.
	ValueThreshold int64

	// Elastic keeps the memtables small while little is written. The owner must call Poll.
	Elastic bool
	// QuickOpen makes VerifyValues read only the first values, for a database that may have gigabytes of
	// them. Poll then reads the rest within minutes.
	QuickOpen bool
}

const (
	maxMemtableSize   = 8 << 20
	maxValueThreshold = 1 << 20
	valueLogSize      = 16 << 20 // at this size Badger starts a new value log
)

// BadgerOptions returns the options for a database in dir. The caller may reduce the sizes, and
// the value threshold down to ValueThreshold. It must not enlarge the memtables or change the
// compression: the guards depend on them.
//
// Tables are small because a compaction holds about twenty of them in memory, uncompressed.
// Badger's default size doubles the memory of the process, and is no faster.
func BadgerOptions(dir string) badger.Options {
	return badger.DefaultOptions(dir).
		WithDetectConflicts(false).
		WithMemTableSize(maxMemtableSize).WithNumMemtables(2).
		WithNumCompactors(2).WithNumLevelZeroTables(4).
		WithBlockCacheSize(8 << 20).
		WithCompression(options.Snappy).
		WithChecksumVerificationMode(options.OnBlockRead).WithVerifyValueChecksum(true).
		WithValueThreshold(maxValueThreshold).WithValueLogFileSize(valueLogSize).
		WithNumVersionsToKeep(1).WithNumGoroutines(1).
		WithBaseTableSize(512 << 10).
		WithMetricsEnabled(false).
		WithBypassLockGuard(true) // the store has a lock of its own
}

// Open opens or creates a database in managed mode. o must be derived from BadgerOptions.
// For an existing database the caller then calls VerifyComplete and VerifyValues.
//
// The caller must have locked the directory and checked that it is writable, because every error
// from Badger that is not a disk error is reported as ErrDamaged.
func Open(o badger.Options, opt Options) (_ *DB, err error) {
	if err := checkFields(privateFields); err != nil {
		return nil, err
	}
	d := &DB{dir: o.Dir, room: opt.Room, threshold: int(o.ValueThreshold), failure: newFirstError()}
	d.valueWrites, d.leastLogged = newValueWrites(), cmp.Or(opt.ValueThreshold, ValueThreshold)
	if d.headroom = opt.Headroom; d.headroom == nil {
		d.headroom = func() int64 { return math.MaxInt64 }
	}
	defer func() {
		if err != nil && d.unregister != nil {
			d.unregister()
		}
	}()
	defer recoverOpenError(d.dir, &err)
	if err = d.recoverFiles(opt.Logger); err != nil {
		return nil, err
	}
	if d.unregister, err = registerDir(d.dir, o.SyncWrites, opt.Room, &d.values.overflow); err != nil {
		return nil, err
	}
	if o.MemTableSize < maxMemtableSize && largerMemtable(d.dir, o.MemTableSize) {
		o.MemTableSize, d.oversized = maxMemtableSize, true
	}
	d.leastMemtable, d.mostMemtable = o.MemTableSize, o.MemTableSize
	if opt.Elastic {
		d.leastMemtable = min(o.MemTableSize, smallMemtableSize)
	}
	if !hasMemtable(d.dir) { // a log that is replayed may need the full size
		o.MemTableSize = d.leastMemtable
	}
	d.memtableSize, d.levels = o.MemTableSize, o.MaxLevels
	d.compactions = newCompactionGuard(d.dir, d.failure, opt.Room)
	o.Logger = logger{log: opt.Logger, failure: d.failure, compactions: d.compactions, valueWrites: d.valueWrites}
	if err = d.awaitBadger(func() error { return d.openBadger(o) }); err != nil {
		return nil, err
	}
	d.polled = findPolledFields(d.Badger)
	if !testseam.KeepArenas {
		d.releaseArena()
	}
	d.compactions.afterOpen(d.Badger)
	d.active.file, d.quickOpen = newestMemtable(d.dir), opt.QuickOpen
	d.values.rotateAt, d.values.excluded = o.ValueLogFileSize, map[valueLog]bool{}
	if d.values.uncounted, d.values.active, err = listValueLogs(d.dir); err != nil {
		return nil, errors.Join(fmt.Errorf("store: %w", err), d.awaitBadger(d.Badger.Close))
	}
	d.values.firstInMemtable, d.values.deferred = d.values.active, map[valueLog]uint64{}
	if d.highWater, err = openHighWater(d.dir); err != nil {
		return nil, errors.Join(err, d.awaitBadger(d.Badger.Close))
	}
	return d, nil
}

func (d *DB) openBadger(o badger.Options) (err error) {
	defer recoverOpenError(d.dir, &err)
	if d.Badger, err = badger.OpenManaged(o); err != nil {
		return classifyOpenError(d.dir, err)
	}
	return nil
}

// recoverOpenError turns a panic into *err, because Badger panics on some kinds of damage. It must be deferred.
func recoverOpenError(dir string, err *error) {
	if r := recover(); r != nil {
		*err = classifyOpenError(dir, fmt.Errorf("%v", r))
	}
}

// VerifyComplete returns ErrDamaged if the database has lost a memtable, the end of its newest
// log, or the end of its manifest. lastCommit is the highest version written by Commit that the
// caller can read. It must be called before the first write to an existing database.
func (d *DB) VerifyComplete(lastCommit uint64) error {
	found := progress{commit: lastCommit, table: d.tableAtOpen}
	return errors.Join(d.highWater.verify(found), d.verifyMarks())
}

// recoverFiles repairs the effects of a crash and verifies the files.
func (d *DB) recoverFiles(log zerolog.Logger) error {
	if err := errors.Join(cleanOrphans(d.dir), dropDamagedCounts(d.dir)); err != nil {
		return fmt.Errorf("store: open %s: %w", d.dir, err)
	}
	restored, err := rollBackCompactions(d.dir)
	if err != nil {
		return err
	}
	if restored > 0 {
		log.Warn().Str("dir", d.dir).Int("tables", restored).Msg("rolled back a compaction that may be incomplete")
	}
	if err := d.verifyFiles(); err != nil {
		return err
	}
	// The process may have died between a change of the manifest and its fsync. The change must be
	// durable before the high-water mark records it.
	if err := durable.Sync(manifestPath(d.dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// verifyFiles verifies the tables and memtable logs, and sets tableAtOpen and pointers.
func (d *DB) verifyFiles() error {
	m, err := readManifest(d.dir)
	if err != nil {
		return err
	}
	if m.missing {
		return verifyEmpty(d.dir)
	}
	live, highest := m.live()
	pointers, err := verifyTables(d.dir, live)
	if err != nil {
		return err
	}
	if err := verifyMemtables(d.dir); err != nil {
		return err
	}
	if pointers, err = appendMemtablePointers(pointers, d.dir); err != nil {
		return fmt.Errorf("store: %w", err)
	}
	d.tableAtOpen, d.pointers = highest, mergeSpans(pointers)
	return nil
}

// verifyEmpty returns ErrDamaged if a directory without a manifest holds data. Badger creates the
// manifest first, so it was lost. Badger would create a new one and delete all tables.
func verifyEmpty(dir string) error {
	for _, pattern := range []string{"*.sst", "*.mem", "*.vlog"} {
		files, err := dirglob.Glob(dir, pattern)
		if err != nil {
			return fmt.Errorf("store: %w", err)
		}
		if len(files) > 0 {
			return fmt.Errorf("store: %s has %s and no MANIFEST: %w", dir, filepath.Base(files[0]), ErrDamaged)
		}
	}
	return nil
}

// classifyOpenError wraps err in ErrDamaged, unless its cause is the disk, a permission or a
// resource limit. In those cases the data may be intact.
func classifyOpenError(dir string, err error) error {
	for _, e := range []syscall.Errno{
		syscall.EIO, syscall.ENOSPC, syscall.EROFS, syscall.EACCES, syscall.EPERM, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM,
	} {
		// Badger formats most causes into the text instead of wrapping them.
		if errors.Is(err, e) || durable.NamesErrno(err.Error(), e) {
			return fmt.Errorf("store: open %s: %w", dir, err)
		}
	}
	return fmt.Errorf("store: open %s: %w: %w", dir, err, ErrDamaged)
}
