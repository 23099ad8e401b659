package store

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// Limits of a batch. They decide what Apply returns, so they are part of the log
// format. The size of a request does not bound its work: a short operation can
// replace a long value, make a hundred directories or remove a thousand nodes.
const (
	// MaxBatchOps is the most operations in one batch.
	MaxBatchOps = 1000

	maxBatchRecords = 20_000   // written, or listed in directories that are removed
	maxBatchBytes   = 16 << 20 // of keys and values, read and written
)

// FitsBatch reports whether there are at most MaxBatchOps operations. An OpCheckDir at the start does not count, so that
// a full batch can be guarded too.
func FitsBatch(ops []Command) bool {
	if len(ops) > 0 && ops[0].Op == OpCheckDir {
		ops = ops[1:]
	}
	return len(ops) <= MaxBatchOps
}

// batchState holds the changes and the cost of a batch so far.
//
// Later operations read these changes on top of the tree before the batch. They must not read the
// database at the batch's own indexes: after a crash it may hold versions there that belong to
// later log entries.
type batchState struct {
	written        *mvcc.Memtable
	records, bytes int
}

func (b *batchState) count(key, value string) {
	b.records++
	b.bytes += len(key) + len(value)
}

func (b *batchState) overLimit() bool {
	return b.records > maxBatchRecords || b.bytes > maxBatchBytes
}

// applyBatch stages all operations or none. On success the events are not nil.
func (s *Store) applyBatch(tx *txn, ops []Command) ([]*Event, *Error) {
	before := tx.head
	tx.batch = &batchState{written: mvcc.NewMemtable()}
	events := make([]*Event, 0, len(ops))
	for i := range ops {
		r := s.applyBatchOp(tx, &ops[i])
		if tx.err != nil {
			return nil, nil
		}
		if r.Err != nil {
			clear(tx.staged)
			tx.head, tx.staged = before, tx.staged[:0]
			s.base.ForgetTrim()
			s.counts.ops[ops[i].Op].count(false)
			r.Err.Index = before.Frontier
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
		tx.batch.count(m.Key, m.Value)
		if m.Key[0] == treekey.SpaceNode {
			tx.batch.written.Add(m)
		}
	}
	if tx.batch.overLimit() {
		r.Err = tx.reject(CodeInvalidField, fmt.Sprintf(apierror.PhraseBatchTooLarge+" %d records or %d bytes, "+
			"with the values it replaces and the directories it makes or removes; split it", maxBatchRecords, maxBatchBytes))
	}
	return r
}

// getInBatch is txn.get with the changes of the batch so far.
func (tx *txn) getInBatch(k Key) (record, bool) {
	key := treekey.Node(k.path)
	v, found := tx.batch.written.Newest(key)
	if !found {
		var err error
		if v, found, err = tx.view.getVisible([]byte(key), tx.view.head.Frontier); !found {
			tx.fail(err)
			return record{}, false
		}
	}
	tx.batch.bytes += len(v.Value)
	if tx.removedInBatch(key, v) {
		return record{}, false
	}
	r, err := decodeRecord(v.Value, v.Index)
	tx.fail(err)
	return r, true
}

// removedInBatch reports whether the newest version of a key is a tombstone or is masked.
func (tx *txn) removedInBatch(key string, v mvcc.Version) bool {
	return v.Tombstone || tx.head.removals != nil && tx.head.removals.masks(key, v.Index, tx.head.Frontier)
}

// scanInBatch is txn.scanBelow with the changes of the batch so far. It ends early when the batch
// exceeds its limits.
func (tx *txn) scanInBatch(dir Key, from, to string, each func(string, mvcc.Version) bool) {
	written := tx.batch.written.Range(from, to)
	more := true
	visit := func(m mvcc.Mutation) {
		tx.batch.count(m.Key, m.Value)
		more = !tx.batch.overLimit() && (tx.removedInBatch(m.Key, m.Version) || each(m.Key, m.Version))
	}
	// A directory that the batch has made holds nothing from before the batch.
	if r, _ := tx.get(dir); r.created <= tx.view.head.Frontier {
		tx.scanBefore(dir, from, to, func(key string, v mvcc.Version) bool {
			for ; more && len(written) > 0 && written[0].Key < key; written = written[1:] {
				visit(written[0])
			}
			if _, replaced := tx.batch.written.Newest(key); more && !replaced {
				visit(mvcc.Mutation{Key: key, Version: v})
			}
			return more
		})
	}
	for ; more && len(written) > 0; written = written[1:] {
		visit(written[0])
	}
}

// batchAt returns the events of an earlier batch that began at index first, or nil if they are no
// longer in the history.
func (tx *txn) batchAt(first uint64, ops []Command) []*Event {
	if first == 0 || first < tx.view.head.Oldest {
		return nil
	}
	changes := 0
	for i := range ops {
		if !ops[i].Op.IsCheck() {
			changes++
		}
	}
	events, err := tx.store.readEvents(&tx.view, first, tx.view.head.Newest, changes)
	tx.fail(err)
	return events
}

// batchEnd returns the index of the last event of the batch that is only partly
// done at the given index, or that index if there is no such batch.
func (v *view) batchEnd(at uint64) (uint64, error) {
	var failed error
	err := v.History(at+1, v.head.Frontier, func(index uint64, value string) bool {
		var t eventRef
		if t, failed = decodeEventRef(value); t.continues {
			at = index
		}
		return t.continues
	})
	return at, errors.Join(err, failed)
}
