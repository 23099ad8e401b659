package badgerguard

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/y"
)

// Badger rewrites a value log by writing its live values again, at their old versions. Their new
// pointers are then in the memtable, above newer versions in the tables. A compaction drops a
// tombstone when nothing lies below it, and such a copy would bring the deleted key back. So the
// tombstones are written again too: they then reach the last level no earlier than the copies.

// logSurvey lists what a rewrite of a value log would copy.
type logSurvey struct {
	logUsage
	versions     map[string][]uint64 // of the live values, by key
	pointerBytes int                 // upper estimate of their space in a memtable
}

// survey reads a closed value log, looks up its entries, and corrects Badger's count of its garbage.
// The result is nil if the log does not end properly, after damage or a crash. It is then excluded.
func (d *DB) survey(log valueLog) (_ *logSurvey, err error) {
	f, err := os.Open(log.path(d.dir))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil // it was rewritten
	} else if err != nil {
		return nil, fmt.Errorf("store: read value log: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	s := &logSurvey{versions: map[string][]uint64{}}
	s.size, err = readLog(f, func(key []byte, size int) error {
		key, version := y.ParseKey(key), y.ParseTs(key)
		live, err := d.hasVersion(key, version)
		if live {
			s.live += int64(size)
			s.pointerBytes += len(key) + entryOverhead
			s.versions[string(key)] = append(s.versions[string(key)], version)
		}
		return err
	})
	switch {
	case errors.Is(err, ErrDamaged): // if a live value is affected, a read or the scrub reports that
		d.values.excluded[log] = true
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("store: read value log: %w", err)
	}
	d.setGarbage(log, max(s.size-logHeader-s.live, 0))
	return s, nil
}

// hasVersion reports whether a compaction has not yet dropped a version of a key.
func (d *DB) hasVersion(key []byte, version uint64) (bool, error) {
	txn := d.Badger.NewTransactionAt(version, false)
	defer txn.Discard()
	item, err := txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return false, nil
	}
	return err == nil && item.Version() == version, err
}

// tombstonesAbove returns the next tombstone above each live value, where there is one.
func (d *DB) tombstonesAbove(s *logSurvey) (tombstones []Entry) {
	if len(s.versions) == 0 {
		return nil
	}
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{AllVersions: true})
	defer it.Close()
	for key, versions := range s.versions {
		slices.Sort(versions)
		var next uint64 // the tombstone passed last, unless it is in the result
		for it.Seek([]byte(key)); it.Valid() && string(it.Item().Key()) == key && it.Item().Version() >= versions[0]; it.Next() {
			version := it.Item().Version()
			if it.Item().IsDeletedOrExpired() {
				next = version
			} else if _, copied := slices.BinarySearch(versions, version); copied && next != 0 {
				tombstones, next = append(tombstones, Entry{Key: key, Version: next, Delete: true}), 0
			}
		}
	}
	return tombstones
}

// rewrite replaces a value log by a copy of its live values. Badger deletes it when no iterator is open.
func (d *DB) rewrite(log valueLog, s *logSurvey) error {
	tombstones := d.tombstonesAbove(s)
	// A tombstone takes no more space than the pointer that it hides.
	if len(tombstones) > 0 && d.UnflushedBytes()+2*int64(s.pointerBytes) > d.memtableSize {
		if _, err := d.rotate(math.MaxInt64, false); err != nil {
			return err
		}
	}
	// They come first, so that a crash cannot keep a copy without its tombstone.
	memtable := d.active.file
	if err := errors.Join(d.writeAll(tombstones), d.ReadErr()); err != nil {
		return err
	}
	if err := d.copyLiveValues(log, s); err != nil {
		return err
	}
	if d.active.file != memtable { // the copies did not fit into one memtable
		return d.writeAll(tombstones)
	}
	return nil
}

// copyLiveValues runs Badger's garbage collection on the given log.
func (d *DB) copyLiveValues(log valueLog, s *logSurvey) error {
	// Badger takes the log with the highest count, which a compaction may change at any time.
	_, most := d.garbageCounts().MaxDiscard()
	d.setGarbage(log, most+countLead)
	d.rewrites.Add(1)
	d.values.excluded[log] = true
	d.values.active = max(d.values.active, log+1)
	d.values.overflow.Store(max(d.valueLogEnd()+s.live-d.Badger.Opts().ValueLogFileSize, 0))
	defer d.values.overflow.Store(0)
	if err := d.request(s.pointerBytes, int(s.live), func() error { return d.Badger.RunValueLogGC(0.5) }); err != nil {
		return err
	}
	return d.markMemtable()
}

func (d *DB) writeAll(entries []Entry) error {
	w := d.NewWriter()
	for _, e := range entries {
		if err := w.Add(e); err != nil {
			return err
		}
	}
	return w.Flush()
}
