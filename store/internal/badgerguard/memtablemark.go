package badgerguard

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

// activeMemtable is the writer's knowledge of the memtable that Badger is filling.
type activeMemtable struct {
	file     int    // number of its log file
	marked   bool   // it has a mark
	lastMark uint64 // number of the newest mark in the database

	written   int64 // upper estimate of the bytes in its log
	allocated int64 // bytes allocated for its log
	spare     bool  // the log of the next memtable has been created
}

// Badger assumes that a missing memtable log has become a table. To detect a lost log, every
// memtable gets a mark: an entry whose version is a sequence number. A lost memtable leaves a gap
// in the sequence. (The high-water mark detects the loss of the newest one.)
//
// A mark is written after the first request into its memtable and before the next Commit, so a
// memtable without a mark holds no committed entries. Memtables become tables in order, and at
// most four are waiting, so only the last few marks are needed.
const (
	marksKept  = 8   // number of keys that the marks use in rotation
	markPrefix = 'k' // first byte of those keys; the owner of the DB must not use it
	markValue  = 7   // never read: only the version of a mark matters
)

func markKey(number uint64) []byte { return []byte{markPrefix, byte(number % marksKept)} }

func memtablePath(dir string, file int) string {
	return filepath.Join(dir, fmt.Sprintf("%05d.mem", file))
}

// verifyMarks finds the last mark, and returns ErrDamaged if an earlier one is missing.
func (d *DB) verifyMarks() error {
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	found := map[uint64]bool{}
	for slot := range uint64(marksKept) {
		item, err := txn.Get(markKey(slot))
		if errors.Is(err, badger.ErrKeyNotFound) {
			continue
		}
		if err != nil {
			return fmt.Errorf("store: read the marks of memtables: %w", err)
		}
		found[item.Version()] = true
		d.active.lastMark = max(d.active.lastMark, item.Version())
	}
	for n := d.active.lastMark; n > 0 && n+marksKept > d.active.lastMark; n-- {
		if !found[n] {
			return fmt.Errorf("the log of a memtable is missing (%d before the newest): %w", d.active.lastMark-n, ErrDamaged)
		}
	}
	return nil
}

// newestMemtable returns the file number of the active memtable of an open database.
func newestMemtable(dir string) (newest int) {
	logs, _ := dirglob.Glob(dir, "*.mem")
	for _, path := range logs {
		number, err := strconv.Atoi(strings.TrimSuffix(filepath.Base(path), ".mem"))
		if err == nil && inUse(path) {
			newest = max(newest, number)
		}
	}
	return newest
}

// inUse reports whether a memtable log exists and is not an empty spare.
func inUse(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() > 0
}

// followMemtables updates d.active if Badger has started a new memtable.
func (d *DB) followMemtables() {
	for inUse(memtablePath(d.dir, d.active.file+1)) {
		d.active = activeMemtable{file: d.active.file + 1, lastMark: d.active.lastMark}
	}
}

// markMemtable writes a mark into the active memtable if it has none. It must be called after
// every request, so that no memtable is skipped.
func (d *DB) markMemtable() error {
	d.followMemtables()
	if d.active.marked {
		return nil
	}
	return d.writeMark()
}

func (d *DB) writeMark() error {
	next := d.active.lastMark + 1
	batch := d.Badger.NewManagedWriteBatch()
	defer batch.Cancel()
	if err := batch.SetEntryAt(badger.NewEntry(markKey(next), []byte{markValue}), next); err != nil {
		return err
	}
	if err := batch.Flush(); err != nil {
		return err
	}
	d.active.lastMark, d.active.marked = next, true
	return nil
}
