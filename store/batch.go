package store

import (
	"errors"
	"fmt"
	"math"
)

// Limits of a batch. They decide what Apply answers, so they are part of the log
// format. The size of a request does not bound its work: a short operation can
// replace a long value, make a hundred directories or remove a thousand nodes.
const (
	// MaxBatchOps is the most operations in one batch.
	MaxBatchOps = 1000

	maxBatchRecords = 20_000   // written, or listed in directories that are removed
	maxBatchBytes   = 16 << 20 // of keys and values, read and written
)

// batchState is what the operations of a batch have done so far.
//
// Later operations read it on top of the tree before the batch. They must not
// read the database at the batch's own indexes: after a crash it may hold
// versions there that belong to later log entries.
type batchState struct {
	written        *memtable
	records, bytes int
}

func (b *batchState) count(place, value string) {
	b.records++
	b.bytes += len(place) + len(value)
}

func (b *batchState) overLimit() bool {
	return b.records > maxBatchRecords || b.bytes > maxBatchBytes
}

// applyBatch does all operations or none. The events are not nil if it did all.
func (s *Store) applyBatch(tx *txn, ops []Command) ([]*Event, *Error) {
	before := tx.head
	tx.batch = &batchState{written: newMemtable()}
	events := make([]*Event, 0, len(ops))
	for i := range ops {
		r := s.applyBatchOp(tx, &ops[i])
		if tx.err != nil {
			return nil, nil
		}
		if r.Err != nil {
			clear(tx.staged)
			tx.head, tx.staged = before, tx.staged[:0]
			s.upcoming = nil // the history is not trimmed after all
			s.counts.ops[ops[i].Op].count(false)
			r.Err.Index = before.frontier
			return nil, r.Err.AtOp(i)
		}
		if r.Event != nil {
			events = append(events, r.Event)
		}
	}
	for i := range ops {
		s.counts.ops[ops[i].Op].count(true)
	}
	return events, nil
}

// applyBatchOp stages one operation and makes it visible to those after it.
func (s *Store) applyBatchOp(tx *txn, op *Command) Result {
	first := len(tx.staged)
	r := s.dispatch(tx, op)
	for _, m := range tx.staged[first:] {
		tx.batch.count(m.place, m.value)
		if m.place[0] == spaceNode {
			tx.batch.written.add(m)
		}
	}
	if tx.batch.overLimit() {
		r.Err = tx.refuse(CodeInvalidField, fmt.Sprintf("the batch touches more than %d records or %d bytes, "+
			"with the values it replaces and the directories it makes or removes; split it", maxBatchRecords, maxBatchBytes))
	}
	return r
}

// check tests the conditions of an OpCheck.
func (tx *txn) check(c *Command) *Error {
	r, found := record{dir: true}, true
	if !c.Key.IsRoot() {
		if e := tx.checkKey(c.Key); e != nil {
			return e
		}
		r, found = tx.get(c.Key)
	}
	switch {
	case c.Absent && found:
		return tx.refuse(CodeNodeExist, c.Key.String())
	case c.Absent:
		return nil
	case !found:
		return tx.missing(c.Key)
	case r.dir && c.comparesValue():
		return tx.refuse(CodeNotFile, c.Key.String())
	}
	return tx.mismatch(c, &r)
}

// getInBatch is step.get with the changes of the batch so far.
func (tx *txn) getInBatch(k Key) (record, bool) {
	place := nodePlace(k)
	var v version
	if c := tx.batch.written.chains[place]; c != nil {
		v = c.versions[len(c.versions)-1]
	} else {
		value, index, found, err := tx.view.get([]byte(place), tx.view.head.frontier)
		tx.fail(err)
		if !found || err != nil {
			return record{}, false
		}
		v = version{index: index, value: value}
	}
	tx.batch.bytes += len(v.value)
	if tx.removedInBatch(place, v) {
		return record{}, false
	}
	r, err := decodeRecord(v.value, v.index)
	tx.fail(err)
	return r, true
}

// removedInBatch reports whether the newest version of a place is no node any more.
func (tx *txn) removedInBatch(place string, v version) bool {
	return v.gone || tx.head.removals != nil && tx.head.removals.hides(place, v.index, tx.head.frontier)
}

// scanInBatch is step.scanBelow with the changes of the batch so far. It ends
// early when the batch is over its limits.
func (tx *txn) scanInBatch(dir Key, from, to string, each func(string, version) bool) {
	written, _ := tx.batch.written.collect(from, to, math.MaxUint64, math.MaxInt, nil)
	more := true
	visit := func(m mutation) {
		tx.batch.count(m.place, m.value)
		more = !tx.batch.overLimit() && (tx.removedInBatch(m.place, m.version) || each(m.place, m.version))
	}
	// A directory that the batch has made holds nothing from before the batch.
	if r, _ := tx.get(dir); r.created <= tx.view.head.frontier {
		tx.scanBefore(dir, from, to, func(place string, v version) bool {
			for ; more && len(written) > 0 && written[0].place < place; written = written[1:] {
				visit(written[0])
			}
			if more && tx.batch.written.chains[place] == nil {
				visit(mutation{place, v})
			}
			return more
		})
	}
	for ; more && len(written) > 0; written = written[1:] {
		visit(written[0])
	}
}

// batchAt returns the events of a batch that was done before, of which the first
// has the given index. It returns nil if they are no longer known.
func (tx *txn) batchAt(first uint64, ops []Command) []*Event {
	if first == 0 || first < tx.view.head.oldest {
		return nil
	}
	changes := 0
	for i := range ops {
		if ops[i].Op != OpCheck {
			changes++
		}
	}
	events, err := tx.store.readEvents(&tx.view, first, tx.view.head.newest, changes)
	tx.fail(err)
	return events
}

// batchEnd returns the index of the last event of the batch that is only partly
// done at the given index, or that index if there is no such batch.
func (v *view) batchEnd(at uint64) (uint64, error) {
	var failed error
	err := v.history(at+1, v.head.frontier, func(index uint64, value string) bool {
		var t eventRef
		if t, failed = decodeEventRef(value); t.continues {
			at = index
		}
		return t.continues
	})
	return at, errors.Join(err, failed)
}
