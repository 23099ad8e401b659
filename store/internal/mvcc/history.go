package mvcc

import (
	"fmt"
	"math"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// History calls each for the events in [from, to], in order, until it returns false. Events above
// the view's frontier are omitted.
func (v *View) History(from, to uint64, each func(index uint64, value string) bool) error {
	to = min(to, v.frontier)
	if from > to {
		return nil
	}
	older, newer := v.pendingHistory(from)
	pending := append(older[:len(older):len(older)], newer...)
	onDisk := to
	if len(pending) > 0 {
		onDisk = min(to, pending[0].index-1)
	}
	if from <= onDisk {
		if more, err := v.db.history(from, onDisk, each); err != nil || !more {
			return err
		}
	}
	for i := range pending {
		if pending[i].index > to || !each(pending[i].index, pending[i].value) {
			break
		}
	}
	return nil
}

// pendingHistory returns the events from an index on in the immutable and the active memtable.
func (v *View) pendingHistory(from uint64) (older, newer []event) {
	v.layers.mu.RLock()
	defer v.layers.mu.RUnlock()
	if v.layers.db != v.db {
		return nil, nil
	}
	if v.layers.immutable != nil {
		older = v.layers.immutable.eventsFrom(from)
	}
	return older, v.layers.active.eventsFrom(from)
}

// history is View.History for the events on disk. It reports whether each wants more.
func (d *DB) history(from, to uint64, each func(index uint64, value string) bool) (more bool, err error) {
	c := d.segments(from)
	defer c.close()
	more = true
	for unread := from; unread <= to && c.next(); unread = c.end + 1 {
		value, err := itemValue(c.it.Item())
		if err != nil {
			return false, err
		}
		err = decodeSegment(value, c.end, func(index uint64, value string) bool {
			if index >= from && index <= to {
				more = each(index, strings.Clone(value))
			}
			return more && index < to
		})
		if err != nil || !more {
			return false, err
		}
	}
	return true, nil
}

// segmentEnds returns the last indexes of at most limit segments that end in [from, to).
func (d *DB) segmentEnds(from, to uint64, limit int) (ends []uint64) {
	c := d.segments(from)
	defer c.close()
	for len(ends) < limit && c.next() && c.end < to {
		ends = append(ends, c.end)
	}
	return ends
}

// DropTornSegments deletes the segments that end above the frontier of the checkpoint. A torn flush
// has left them, and replaying the log may divide their events differently. The same goes for its parts
// of the journal. It must be called after opening a database and before [Engine.Use].
func (d *DB) DropTornSegments(frontier uint64) error {
	txn := d.Guard.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{SpaceHistory}, AllVersions: true})
	defer it.Close()
	torn, newest := d.findJournal(txn)
	newest = max(newest, d.commit)
	for it.Seek([]byte(HistoryKey(frontier + 1))); it.Valid(); it.Next() {
		torn = append(torn, it.Item().KeyCopy(nil))
		newest = max(newest, it.Item().Version())
	}
	if len(torn) == 0 {
		return nil
	}
	d.commit = newest + 1
	w := d.Guard.NewWriter()
	for _, key := range torn {
		if err := w.Add(badgerguard.Entry{Key: string(key), Version: d.commit, Delete: true}); err != nil {
			return fmt.Errorf("store: delete the history of a torn flush: %w", err)
		}
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("store: delete the history of a torn flush: %w", err)
	}
	return nil
}

// segmentCursor iterates over the segments on disk.
type segmentCursor struct {
	txn     *badger.Txn
	it      *badger.Iterator
	end     uint64 // last index of the current segment
	started bool
}

// segments returns a cursor before the first segment that ends at or after from.
func (d *DB) segments(from uint64) *segmentCursor {
	c := &segmentCursor{txn: d.Guard.Badger.NewTransactionAt(math.MaxUint64, false)}
	c.it = c.txn.NewIterator(badger.IteratorOptions{Prefix: []byte{SpaceHistory}})
	c.it.Seek([]byte(HistoryKey(from)))
	return c
}

func (c *segmentCursor) next() bool {
	if c.started {
		c.it.Next()
	}
	c.started = true
	for ; c.it.Valid(); c.it.Next() {
		if end, ok := ParseHistoryKey(string(c.it.Item().Key())); ok {
			c.end = end
			return true
		}
	}
	return false
}

func (c *segmentCursor) close() {
	c.it.Close()
	c.txn.Discard()
}
