package mvcc

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"unsafe"

	"github.com/dgraph-io/badger/v4"
)

// Lookup is a call of Get that a reader is about to make.
type Lookup struct {
	Key     string
	At      uint64
	Version Version // set by Prefetch; a tombstone if the key did not exist
}

// compare is the order of Badger's entries: by key, and the newest first.
func (l *Lookup) compare(key string, at uint64) int {
	if order := strings.Compare(l.Key, key); order != 0 {
		return order
	}
	return cmp.Compare(at, l.At)
}

// prefetch is the result of one call of Prefetch.
type prefetch struct {
	lookups []*Lookup // in the order of Lookup.compare
	earlier *prefetch
}

// Prefetch completes lookups with one iterator, and keeps them for Get until DropPrefetched. That is much cheaper
// than a Get each if the keys are neighbours, and have few other versions up to the highest index.
func (v *View) Prefetch(lookups []Lookup) error {
	if len(lookups) == 0 {
		return nil
	}
	sorted, missing := make([]*Lookup, len(lookups)), make([]*Lookup, 0, len(lookups))
	for i := range lookups {
		sorted[i] = &lookups[i]
	}
	slices.SortFunc(sorted, func(a, b *Lookup) int { return a.compare(b.Key, b.At) })
	var at, flushed uint64
	for _, l := range sorted {
		version, ok, miss := v.getFromMemory(unsafe.Slice(unsafe.StringData(l.Key), len(l.Key)), l.At) //nolint:gosec // it only reads the key
		if l.Version = version; !ok {
			missing, at, flushed = append(missing, l), max(at, l.At), max(flushed, miss.flushed)
		}
	}
	if len(missing) > 0 {
		if err := cmp.Or(v.db.getAll(missing, v.searchEnd(at, flushed)), v.db.Guard.ReadErr()); err != nil {
			return err
		}
	}
	v.prefetched = &prefetch{sorted, v.prefetched}
	return nil
}

// DropPrefetched frees the results of Prefetch.
func (v *View) DropPrefetched() { v.prefetched = nil }

func (v *View) getPrefetched(key []byte, at uint64) (Version, bool) {
	name := unsafe.String(unsafe.SliceData(key), len(key)) //nolint:gosec // it is only compared
	for p := v.prefetched; p != nil; p = p.earlier {
		lookups := p.lookups
		if i, found := sort.Find(len(lookups), func(i int) int { return -lookups[i].compare(name, at) }); found {
			return lookups[i].Version, true
		}
	}
	return Version{}, false
}

// getAll is get for lookups in the order of Lookup.compare.
func (d *DB) getAll(lookups []*Lookup, end uint64) error {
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
func readVersions(it *badger.Iterator, lookups []*Lookup) error {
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
				lookups[0].Version = v
			}
			return len(lookups) > 0
		})
		if err != nil {
			return err
		}
	}
	for _, l := range lookups {
		l.Version = Version{Tombstone: true}
	}
	return nil
}
