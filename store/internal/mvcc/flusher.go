package mvcc

import (
	"errors"
	"time"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// runFlusher flushes once per interval while there is a backlog, and a last time on Stop. It does
// not wake up while the engine is idle.
func (e *Engine[H]) runFlusher() {
	timer := time.NewTimer(e.cfg.FlushInterval)
	defer timer.Stop()
	for {
		select {
		case <-e.wake:
		case <-e.stop:
			e.Flush()
			return
		}
		timer.Reset(e.cfg.FlushInterval)
		select {
		case <-timer.C:
		case <-e.urgent:
		case <-e.stop:
		}
		e.Flush()
	}
}

// signal makes a channel of capacity one ready, without blocking.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Flush writes the backlog and the head on the calling goroutine. Unlike Sync, it also covers
// changes that did not advance the log position. Err reports a failure.
func (e *Engine[H]) Flush() {
	e.flushMu.Lock()
	defer e.flushMu.Unlock()
	if e.Err() != nil {
		return
	}
	if e.cfg.BeforeFlush != nil {
		e.cfg.BeforeFlush()
	}
	e.cfg.WriteLock.Lock()
	t, c := e.rotateLocked()
	e.cfg.WriteLock.Unlock()
	e.flushLocked(t, c)
}

// Quiesce locks out the writer and the flusher, flushes the backlog, and calls f with
// Config.WriteLock held. If the engine has failed or stopped, it returns Err without calling f.
func (e *Engine[H]) Quiesce(f func() error) error {
	e.flushMu.Lock()
	defer e.flushMu.Unlock()
	e.cfg.WriteLock.Lock()
	defer e.cfg.WriteLock.Unlock()
	if e.Err() == nil {
		e.flushLocked(e.rotateLocked())
	}
	if err := e.Err(); err != nil {
		return err
	}
	return f()
}

// rotateLocked starts a new memtable, and returns the previous one with the checkpoint that covers
// it. The caller holds flushMu and Config.WriteLock.
func (e *Engine[H]) rotateLocked() (*Memtable, Checkpoint[H]) {
	head := e.Head()
	t := e.layers.rotate()
	if e.cfg.Journal != nil {
		t.journal = e.cfg.Journal()
	}
	return t, Checkpoint[H]{Head: head, Trimmed: e.trimmed, Record: e.cfg.Encode(head, e.trimmed)}
}

// flushLocked makes the immutable memtable durable and drops it. The caller holds flushMu.
func (e *Engine[H]) flushLocked(t *Memtable, c Checkpoint[H]) {
	db, bounds := e.layers.db, c.Head.bounds()
	if c.Head == e.Checkpoint().Head && len(t.journal.Bytes) == 0 {
		e.layers.dropImmutable(bounds)
		return
	}
	if err := e.writeLocked(t, e.obsoleteSegmentsLocked(minTrimEvents), c.Record); err != nil {
		e.failWrite(err) // the memtable is kept, so that reads stay correct
		return
	}
	e.layers.dropImmutable(bounds)
	if e.cfg.Memory.scarce() || !db.Guard.Busy() {
		db.Guard.FreeBuffers()
	}
	e.status.advance(c, t.bytes)
	db.discardBelow(db.lowestPinned(bounds.Base()))
}

func (e *Engine[H]) failWrite(err error) {
	e.Fail(err)
	e.cfg.Logger.Error().Err(err).Msg("the store cannot be written; it takes no more changes")
}

// writeLocked writes the versions and deletes the history segments that end at the indexes in trim.
// When both are durable, it writes the checkpoint.
func (e *Engine[H]) writeLocked(t *Memtable, trim []uint64, record []byte) error {
	db := e.layers.db
	if t.bytes > 0 || len(trim) > 0 || len(t.journal.Bytes) > 0 {
		if err := db.write(t, trim); err != nil {
			return err
		}
	}
	// Long checkpoints fill the value log too, even if no key changes.
	if err := db.Guard.CollectValueLog(); err != nil {
		return err
	}
	if len(trim) > 0 {
		e.trimmed = trim[len(trim)-1] + 1
	}
	// The checkpoint must not cover data that Badger has lost in the background.
	if err := db.Guard.Err(); err != nil {
		return err
	}
	return db.writeCheckpoint(record)
}

// Finding obsolete segments costs a scan, so they are deleted in bulk.
const (
	minTrimEvents   = 256
	maxTrimSegments = 8192 // per flush
)

// obsoleteSegmentsLocked returns the last indexes of the segments that neither the durable
// checkpoint nor a view needs, or nothing if they have room for fewer than minEvents events.
func (e *Engine[H]) obsoleteSegmentsLocked(minEvents uint64) []uint64 {
	db, bounds := e.layers.db, e.Checkpoint().Head.bounds()
	if !bounds.Truncated {
		return nil
	}
	end := db.lowestPinned(bounds.Oldest)
	if end < e.trimmed+minEvents*e.cfg.IndexStride {
		return nil
	}
	return db.segmentEnds(e.trimmed, end, maxTrimSegments)
}

// SimulatePowerCut lets tests of the writer's recovery tear a flush. It writes only the Badger
// entries for which keep returns true, writes no checkpoint, and fails the engine.
func (e *Engine[H]) SimulatePowerCut(keep func() bool) error {
	e.flushMu.Lock()
	defer e.flushMu.Unlock()
	e.cfg.WriteLock.Lock()
	t, _ := e.rotateLocked()
	e.cfg.WriteLock.Unlock()
	defer e.Fail(errors.New("power cut"))
	w := e.layers.db.Guard.NewWriter()
	err := e.layers.db.entries(t, e.obsoleteSegmentsLocked(minTrimEvents), func(entry badgerguard.Entry) error {
		if !keep() {
			return nil
		}
		return w.Add(entry)
	})
	return errors.Join(err, w.Flush())
}
