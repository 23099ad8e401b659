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
	rewritten, err := e.rewriteValueLogs(v, l)
	if err != nil || !rewritten {
		return complete && err == nil, err
	}
	return compact() // brings the new pointers down to the tombstones that hide them
}

// rewriteValueLogs frees the garbage in the value logs that compactions have found, and reports
// whether there was any. Between two logs the flusher gets its turn.
func (e *Engine[H]) rewriteValueLogs(v *View, l badgerguard.Limits) (rewritten bool, err error) {
	repeat := func(step func() (again bool, err error)) (err error) {
		for again := true; again && err == nil; {
			err = e.asFlusher(v, func() (err error) {
				again, err = step()
				return err
			})
			err = errors.Join(err, l.Interrupted())
		}
		return err
	}
	if err := repeat(v.db.Guard.RecountValueLog); err != nil {
		return false, err
	}
	err = repeat(func() (bool, error) {
		done, err := v.db.Guard.RewriteValueLog(worthCollecting, l.Room())
		rewritten = rewritten || done
		return done, err
	})
	return rewritten, err
}

// ReleaseLogs is the part of Reclaim that needs no compaction. It rewrites value logs, and frees the
// log of Badger's memtable, which is not compressed, if that has at least the given size.
func (e *Engine[H]) ReleaseLogs(v *View, size int64, l badgerguard.Limits) error {
	if _, err := e.rewriteValueLogs(v, l); err != nil {
		return err
	}
	return e.asFlusher(v, func() (err error) {
		if v.db.Guard.UnflushedBytes() >= size {
			_, err = v.db.Guard.Rotate(l.Room())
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
