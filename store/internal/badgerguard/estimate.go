package badgerguard

import (
	"errors"
	"math"
	"slices"

	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
)

// estimate is the predicted result of a compaction.
type estimate struct {
	output      int64   // upper bound of the bytes written
	garbage     float64 // share of the input that is dropped
	freesValues int     // number of dropped pointers into the value log
	unsafe      bool    // it could bring a deleted key back
}

const (
	tableEntryOverhead = 12   // bytes in a table beside an entry's key and value
	tableOverhead      = 4096 // and beside its entries
	interruptEvery     = 4096 // entries between two checks for an interruption
)

// estimate reads the input of a compaction and applies Badger's rule: of the versions of a key up
// to the discard mark only the newest is kept, and on the last level not even that if it is a tombstone.
func (c *compactor) estimate(m merge) (e estimate, err error) {
	if e.output = sizeOf(m.upper) + sizeOf(m.lower) + tableOverhead; c.routine && c.comfortable(e) {
		return e, nil // it fits without a closer look
	}
	e.output = 0
	discardTs, it := c.discardTs(), m.iterator()
	defer func() { err = errors.Join(err, it.Close(), c.ended()) }()
	var (
		total, kept int64
		shadowing   []byte // the last entry that hides all older versions of its key
		deleted     bool   // it is a tombstone that is dropped too
	)
	it.Rewind()
	for n := 0; it.Valid() && (n%interruptEvery != 0 || c.ended() == nil); n++ {
		key, value := it.Key(), it.Value()
		size := int64(len(key) + len(value.Value) + tableEntryOverhead)
		total += size
		switch {
		case y.ParseTs(key) > discardTs:
			kept += size
		case !y.SameKey(key, shadowing):
			shadowing = append(shadowing[:0], key...)
			if deleted = value.Meta&bitDelete != 0 && m.to == c.last; !deleted {
				kept += size
			}
		case value.Meta&bitValuePointer != 0:
			e.freesValues++
			e.unsafe = e.unsafe || deleted && !c.routine && c.mayHaveCopy(m, key)
		}
		it.Next()
	}
	if kept > 0 {
		e.output = min(kept+kept/16, sizeOf(m.upper)+sizeOf(m.lower)) + tableOverhead
	}
	e.garbage = float64(total-kept) / float64(max(total, 1))
	return e, nil
}

// mayHaveCopy reports whether an entry may also exist above the tables of a compaction. Rewriting a
// value log puts a copy of each pointer into the memtable, above the tombstone that hides it. If that
// tombstone were dropped first, the copy would become visible.
func (c *compactor) mayHaveCopy(m merge, key []byte) bool {
	if c.rewrites.Load() > 0 || c.flushing() {
		return true
	}
	for level := range c.last {
		for _, t := range overlapping(c.tablesOf(level), key, key) {
			if !slices.Contains(m.upper, t) && hasEntry(t, key) {
				return true
			}
		}
	}
	return false
}

func hasEntry(t *table.Table, key []byte) bool {
	it := t.NewIterator(table.NOCACHE)
	defer it.Close()
	it.Seek(key)
	return it.Valid() && y.CompareKeys(it.Key(), key) == 0
}

// iterator returns the entries of all input tables, by key and then newest first.
func (m merge) iterator() y.Iterator {
	var its []y.Iterator
	for _, t := range slices.Backward(m.upper) {
		its = append(its, t.NewIterator(table.NOCACHE))
	}
	return table.NewMergeIterator(append(its, table.NewConcatIterator(m.lower, table.NOCACHE)), false)
}

// rangeOf returns the bounds of all versions of the keys in tables, which must not be empty.
func rangeOf(tables []*table.Table) (left, right []byte) {
	left, right = tables[0].Smallest(), tables[0].Biggest()
	for _, t := range tables[1:] {
		if y.CompareKeys(t.Smallest(), left) < 0 {
			left = t.Smallest()
		}
		if y.CompareKeys(t.Biggest(), right) > 0 {
			right = t.Biggest()
		}
	}
	return y.KeyWithTs(y.ParseKey(left), math.MaxUint64), y.KeyWithTs(y.ParseKey(right), 0)
}

// overlapping returns the tables whose ranges intersect [left, right]. It reuses the slice.
func overlapping(tables []*table.Table, left, right []byte) []*table.Table {
	return slices.DeleteFunc(tables, func(t *table.Table) bool {
		return y.CompareKeys(t.Biggest(), left) < 0 || y.CompareKeys(t.Smallest(), right) > 0
	})
}

func sizeOf(tables []*table.Table) (bytes int64) {
	for _, t := range tables {
		bytes += t.Size()
	}
	return bytes
}
