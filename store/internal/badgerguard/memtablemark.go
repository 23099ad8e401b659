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
)

// activeMemtable are records that number the memtables of a database, each in the
// memtable it is of. Badger takes a log that is missing for one that has become a table. Marks tell the difference:
// whatever memtable is lost, its mark is lost with it, and those of later ones are there. (Of the newest one the witness tells.)
//
// A mark is written after the first versions that a memtable gets, and before the ledger that vouches for them. So a
// memtable without a mark has nothing that is missed.
//
// Memtables become tables in their order, and no more than four have not. So the last few marks are enough, and are kept
// at as many places in turn. Their versions are their numbers.
type activeMemtable struct {
	file     int    // number of the log of the newest memtable
	marked   bool   // that one has a mark
	lastMark uint64 // mark

	written   int64 // into the newest memtable, counted too high
	allocated int64 // blocks of its log
	spare     bool  // the log of the next one is there
}

const (
	marksKept  = 8   // number of keys that the marks use in rotation
	markPrefix = 'k' // first byte of those keys; the owner of the DB must not use it
	markValue  = 7   // never read: only the version of a mark matters
)

func markKey(number uint64) []byte { return []byte{markPrefix, byte(number % marksKept)} }

func memtablePath(dir string, file int) string {
	return filepath.Join(dir, fmt.Sprintf("%05d.mem", file))
}

// verifyMarks returns an error if a memtable is missing.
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
			return fmt.Errorf("the log of a memtable is gone, the last but %d: %w", d.active.lastMark-n, ErrDamaged)
		}
	}
	return nil
}

// newestMemtable returns the number of the log of the newest memtable of an open database. An empty log is a spare one.
func newestMemtable(dir string) (newest int) {
	logs, _ := filepath.Glob(filepath.Join(dir, "*.mem"))
	for _, path := range logs {
		number, err := strconv.Atoi(strings.TrimSuffix(filepath.Base(path), ".mem"))
		if err == nil && inUse(path) {
			newest = max(newest, number)
		}
	}
	return newest
}

func inUse(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() > 0
}

// followMemtables notices when Badger has begun another memtable.
func (d *DB) followMemtables() {
	for inUse(memtablePath(d.dir, d.active.file+1)) {
		d.active = activeMemtable{file: d.active.file + 1, lastMark: d.active.lastMark}
	}
}

// markMemtable marks the newest memtable if it has no mark. It is called after each request that writes versions, so that no
// memtable comes and goes in between.
func (d *DB) markMemtable() error {
	d.followMemtables()
	if d.active.marked {
		return nil
	}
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
