package mvcc

import (
	"errors"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// ErrReplaced means that the engine uses another database than the view.
var ErrReplaced = errors.New("store: the database was replaced")

// Discard flushes, deletes the obsolete history segments, and returns the lowest index whose versions
// the durable checkpoint or a view needs. The caller must not hold Config.WriteLock.
func (e *Engine[H]) Discard(v *View) (lowest uint64, err error) {
	e.Flush()
	err = e.asFlusher(v, func() error {
		c := e.Checkpoint()
		for {
			trim := e.obsoleteSegmentsLocked(0)
			if len(trim) == 0 {
				break
			}
			if err := e.writeLocked(NewMemtable(), trim, c.Record); err != nil {
				return err
			}
		}
		lowest = v.db.lowestPinned(c.Head.bounds().Base())
		v.db.discardBelow(lowest)
		return nil
	})
	return lowest, err
}

// worthCollecting is the share of garbage from which Reclaim rewrites a value log.
const worthCollecting = 1.0 / 32

// Reclaim gives the space of obsolete versions back to the file system. It follows Discard.
// complete is false if there was too little room for a part of the work. Writes and reads continue.
func (e *Engine[H]) Reclaim(v *View, l badgerguard.Limits) (complete bool, err error) {
	guard := v.db.Guard
	compact := func() (bool, error) {
		var rotated bool
		err := e.asFlusher(v, func() (err error) {
			rotated, err = guard.Rotate(l.Room())
			return err
		})
		if err != nil {
			return false, err
		}
		compacted, err := guard.CompactTables(l)
		return rotated && compacted, err
	}
	if complete, err = compact(); err != nil {
		return false, err
	}
	for rewrites := 0; ; rewrites++ {
		var rewritten bool
		err := e.asFlusher(v, func() (err error) {
			rewritten, err = guard.RewriteValueLog(worthCollecting, l.Room())
			return err
		})
		switch err = errors.Join(err, l.Interrupted()); {
		case err != nil:
			return false, err
		case rewritten:
		case rewrites == 0:
			return complete, nil
		default:
			return compact() // brings the new pointers down to the tombstones that hide them
		}
	}
}

// ReleaseMemtable frees the log of Badger's memtable, which is not compressed, if it has at least
// the given size and room suffices for its table.
func (e *Engine[H]) ReleaseMemtable(v *View, size, room int64) error {
	return e.asFlusher(v, func() (err error) {
		if v.db.Guard.UnflushedBytes() >= size {
			_, err = v.db.Guard.Rotate(room)
		}
		return err
	})
}

// asFlusher calls write as the only writer of the view's database. Its error fails the engine.
func (e *Engine[H]) asFlusher(v *View, write func() error) error {
	e.flushMu.Lock()
	defer e.flushMu.Unlock()
	if err := e.Err(); err != nil {
		return err
	}
	if e.DB() != v.db {
		return ErrReplaced
	}
	err := write()
	if err != nil {
		e.failWrite(err)
	}
	return err
}
