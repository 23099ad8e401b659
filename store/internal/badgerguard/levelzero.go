package badgerguard

import (
	"bytes"
	"slices"

	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
)

// A rewritten value has two pointers at one version, and Badger takes that of the newer table. But
// when it compacts level 0 into itself, the tables there lose their order. The old pointer could then
// win, although its log is gone. So a log is rewritten only when the pointers to its live values have
// left the memtables and level 0.

// mustWait reports whether a log's pointers may be in a memtable, or are known to be on level 0.
func (d *DB) mustWait(log valueLog) bool {
	if log >= d.values.firstInMemtable || d.flushing() {
		return true
	}
	id, deferred := d.values.deferred[log]
	if deferred {
		d.withTables(0, func(tables []*table.Table) {
			deferred = slices.ContainsFunc(tables, func(t *table.Table) bool { return t.ID() == id })
		})
	}
	if !deferred {
		delete(d.values.deferred, log)
	}
	return deferred
}

// pointsFromLevelZero reports whether level 0 has an entry for a live value of the log. It remembers
// the table, so that the log is not surveyed again in vain.
func (d *DB) pointsFromLevelZero(log valueLog, s *logSurvey) (found bool) {
	d.withTables(0, func(tables []*table.Table) {
		i := slices.IndexFunc(tables, func(t *table.Table) bool { return hasAny(t, s.versions) })
		if found = i >= 0; found {
			d.values.deferred[log] = tables[i].ID()
		}
	})
	return found
}

// hasAny reports whether a table has one of the given versions of keys.
func hasAny(t *table.Table, versions map[string][]uint64) bool {
	it := t.NewIterator(0)
	defer func() { _ = it.Close() }() // it only drops a reference
	for key, versions := range versions {
		for _, version := range versions {
			wanted := y.KeyWithTs([]byte(key), version)
			if it.Seek(wanted); it.Valid() && bytes.Equal(it.Key(), wanted) {
				return true
			}
		}
	}
	return false
}
