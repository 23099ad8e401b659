package mvcc

import (
	"fmt"
	"unsafe"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// write makes a memtable durable, and deletes the segments that end at the indexes in trim. A crash
// may keep any subset of the entries, so they count only after the next checkpoint.
func (d *DB) write(t *Memtable, trim []uint64) error {
	w := d.Guard.NewWriter()
	if err := d.entries(t, trim, w.Add); err != nil {
		return fmt.Errorf("store: write: %w", err)
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("store: write: %w", err)
	}
	d.journal.advance(t.journal)
	d.written.Add(t.bytes)
	return nil
}

// Written returns about how many bytes have been flushed since the database was opened.
func (d *DB) Written() int64 { return d.written.Load() }

// entries calls each for the Badger entries of a flush, except the checkpoint.
func (d *DB) entries(t *Memtable, trim []uint64, each func(badgerguard.Entry) error) error {
	for _, end := range trim {
		if err := each(badgerguard.Entry{Key: HistoryKey(end), Version: d.commit + 1, Delete: true}); err != nil {
			return err
		}
	}
	if err := d.journalEntries(t.journal, each); err != nil {
		return err
	}
	var ends []uint64
	err := cutSegments(t.events, func(segment []event) error {
		last := &segment[len(segment)-1]
		var meta byte
		if last.endsWindow() || last == &t.events[len(t.events)-1] {
			meta, ends = metaWindowEnd, append(ends, last.index)
		}
		return each(d.segmentEntry(segment, meta))
	})
	if err != nil {
		return err
	}
	for _, c := range t.added {
		if err := pack(c.key, c.versions, ends, each); err != nil {
			return err
		}
	}
	for _, p := range t.purges {
		for _, key := range p.keys {
			if t.chains[key] != nil {
				continue
			}
			if err := each(versionEntry(key, Version{Index: p.index, Tombstone: true})); err != nil {
				return err
			}
		}
	}
	return nil
}

func versionEntry(key string, v Version) badgerguard.Entry {
	value := unsafe.Slice(unsafe.StringData(v.Value), len(v.Value)) // Badger only reads it
	return badgerguard.Entry{Key: key, Version: firstVersion + v.Index, Value: value, Delete: v.Tombstone}
}
