package store

import (
	"fmt"

	"github.com/witan-kv/witan/internal/contender"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// A client that has read a directory sends the number of its keys and their highest modifiedIndex. A key that was
// written since then has a higher index. If there is none, no key was added either, so a removal shows in the number.
//
// The check needs only the present tree. It must not use the history, whose length differs between members.
//
// Contenders do not count, so that a busy lock cannot starve a deployment. Nor do directories, because a lock
// creates its own.

// checkDir tests the conditions of an OpCheckDir, in the tree as it was before the batch. A directory that is missing
// has no keys. Every node counts towards the limits of the batch, which bound the work.
func (tx *txn) checkDir(c *Command) *Error {
	if c.Key.IsRoot() && tx.store.opt.Groups > 1 {
		return tx.reject(CodeInvalidField, "the keys below / are in several groups, so one batch cannot check them")
	}
	var keys, newest uint64
	for pending := []Key{c.Key}; len(pending) > 0 && !tx.batch.overLimit(); {
		dir := pending[0]
		pending = pending[1:]
		prefix, end := treekey.ChildRange(dir.path)
		tx.scanBefore(dir, prefix, end, func(stored string, v mvcc.Version) bool {
			tx.batch.count(stored, v.Value)
			r, err := decodeRecord(v.Value, v.Index)
			tx.fail(err)
			switch key := dir.Child(stored[len(prefix):]); {
			case r.dir:
				pending = append(pending, key)
			case r.hasTTL && contender.Is(key.path, 1, 0):
			default:
				keys++
				newest = max(newest, r.modified)
			}
			return err == nil && !tx.batch.overLimit()
		})
	}
	if keys != c.Keys || newest > c.PrevIndex {
		return tx.reject(CodeCompareFailed, fmt.Sprintf("%s has %d keys up to index %d, and not %d up to index %d", c.Key, keys, newest, c.Keys, c.PrevIndex))
	}
	return nil
}
