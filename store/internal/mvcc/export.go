package mvcc

import (
	"errors"
	"math"

	"github.com/dgraph-io/badger/v4"
)

// checkInterval is the number of entries after which Export checks for an interruption.
const checkInterval = 256

// Export calls each for the data that an [Importer] needs to rebuild the state of a checkpoint:
//
//   - the events of the history, ascending;
//   - for each key of SpaceVersioned its versions, newest first, down to the one that was current at b.Base();
//   - the current versions of SpaceCurrent.
//
// v and b must come from [Engine.CheckpointView]. Values are valid only during the call of each.
// Export calls interrupted regularly, and stops at the first error of either function.
func (v *View) Export(b Bounds, interrupted func() error, each func(Mutation) error) error {
	x := exporter{db: v.db, bounds: b, interrupted: interrupted, each: each}
	if err := x.history(); err != nil {
		return err
	}
	if err := x.space(SpaceVersioned, b.Base()); err != nil {
		return err
	}
	return x.space(SpaceCurrent, b.Frontier)
}

// exporter holds the arguments of one Export.
type exporter struct {
	db          *DB
	bounds      Bounds
	interrupted func() error
	each        func(Mutation) error
	steps       int
}

// step counts an entry, and checks for an interruption when that is due.
func (x *exporter) step() error {
	if x.steps++; x.steps%checkInterval == 1 {
		return x.interrupted()
	}
	return nil
}

func (x *exporter) history() error {
	var failed error
	_, err := x.db.history(x.bounds.Oldest, x.bounds.Frontier, func(index uint64, value string) bool {
		if failed = x.step(); failed == nil {
			failed = x.each(Mutation{HistoryKey(index), Version{Index: index, Value: value}})
		}
		return failed == nil
	})
	return errors.Join(err, failed)
}

// space exports the versions of a key space that reads at base and above can see.
func (x *exporter) space(space byte, base uint64) error {
	txn := x.db.Guard.Badger.NewTransactionAt(firstVersion+x.bounds.Frontier, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{space}, AllVersions: true})
	defer it.Close()
	var (
		key    string
		lowest uint64 // lowest index seen of key
	)
	for it.Rewind(); it.Valid(); it.Next() {
		if err := x.step(); err != nil {
			return err
		}
		item := it.Item()
		if string(item.Key()) != key {
			key, lowest = string(item.Key()), math.MaxUint64
		}
		if lowest <= base {
			continue
		}
		var failed error
		err := itemVersions(item, func(v Version) bool {
			if v.Index >= lowest { // a duplicate from a torn flush
				return true
			}
			if lowest = v.Index; lowest > base || !v.Tombstone {
				failed = x.each(Mutation{key, v})
			}
			return lowest > base && failed == nil
		})
		if err = errors.Join(err, failed); err != nil {
			return err
		}
	}
	return x.interrupted()
}
