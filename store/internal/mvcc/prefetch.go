package mvcc

import (
	"cmp"
	"slices"
	"strings"
	"unsafe"

	"github.com/dgraph-io/badger/v4"
)

// Lookup is a call of Get that a reader is about to make.
type Lookup struct {
	Key string
	At  uint64
}

// compareLookups is the order of Badger's entries: by key, and the newest first.
func compareLookups(a, b Lookup) int {
	return cmp.Or(strings.Compare(a.Key, b.Key), cmp.Compare(b.At, a.At))
}

// prefetched is a lookup with its result.
type prefetched struct {
	Lookup
	version Version
}

// Prefetch reads the results of lookups with one iterator, and keeps them for Get until DropPrefetched. That is
// much cheaper than a Get each if the keys are neighbours, and have few other versions up to the highest index.
func (v *View) Prefetch(lookups []Lookup) error {
	var (
		missing     []*prefetched
		at, flushed uint64
	)
	slices.SortFunc(lookups, compareLookups)
	lookups = slices.Compact(lookups)
	results := make([]prefetched, len(lookups))
	for i, l := range lookups {
		version, ok, miss := v.getFromMemory(unsafe.Slice(unsafe.StringData(l.Key), len(l.Key)), l.At) //nolint:gosec // it only reads the key
		if results[i] = (prefetched{l, version}); !ok {
			missing, at, flushed = append(missing, &results[i]), max(at, l.At), max(flushed, miss.flushed)
		}
	}
	if len(missing) > 0 {
		if err := cmp.Or(v.db.getAll(missing, v.searchEnd(at, flushed)), v.db.Guard.ReadErr()); err != nil {
			return err
		}
	}
	v.prefetched = append(v.prefetched, results)
	return nil
}

// DropPrefetched frees the results of Prefetch.
func (v *View) DropPrefetched() { v.prefetched = nil }

func (v *View) getPrefetched(key []byte, at uint64) (Version, bool) {
	wanted := Lookup{unsafe.String(unsafe.SliceData(key), len(key)), at} //nolint:gosec // it is only compared
	for _, results := range v.prefetched {
		for low, high := 0, len(results); low < high; { // with a function as an argument, key would escape
			switch i := (low + high) / 2; compareLookups(results[i].Lookup, wanted) {
			case -1:
				low = i + 1
			case 1:
				high = i
			default:
				return results[i].version, true
			}
		}
	}
	return Version{}, false
}

// getAll is get for lookups in the order of compareLookups.
func (d *DB) getAll(lookups []*prefetched, end uint64) error {
	txn := d.Guard.Badger.NewTransactionAt(firstVersion+end, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: commonPrefix(lookups[0].Key, lookups[len(lookups)-1].Key), AllVersions: true})
	defer it.Close()
	it.Seek([]byte(lookups[0].Key))
	for len(lookups) > 0 {
		key, n := lookups[0].Key, 1
		for n < len(lookups) && lookups[n].Key == key {
			n++
		}
		for steps := 0; it.Valid() && string(it.Item().Key()) < key; steps++ {
			if steps < seekAfterVersions {
				it.Next()
			} else {
				it.Seek([]byte(key))
			}
		}
		if err := readVersions(it, lookups[:n]); err != nil {
			return err
		}
		lookups = lookups[n:]
	}
	return nil
}

// readVersions completes the lookups of one key. The iterator is at its newest entry, or behind the key.
func readVersions(it *badger.Iterator, lookups []*prefetched) error {
	for key := lookups[0].Key; len(lookups) > 0 && it.Valid() && string(it.Item().Key()) == key; it.Next() {
		item := it.Item()
		packed := item.UserMeta() == metaPack
		if !packed && itemIndex(item) > lookups[0].At {
			continue
		}
		err := itemVersions(item, func(v Version) bool {
			if packed && v.Index <= lookups[0].At {
				v.Value = strings.Clone(v.Value) // the pack's memory belongs to Badger
			}
			for ; len(lookups) > 0 && v.Index <= lookups[0].At; lookups = lookups[1:] {
				lookups[0].version = v
			}
			return len(lookups) > 0
		})
		if err != nil {
			return err
		}
	}
	for _, l := range lookups {
		l.version = Version{Tombstone: true}
	}
	return nil
}
