package mvcc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unsafe"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/wire"
)

// get returns the version of key at index at, or a tombstone if there is none. It searches the
// entries from index end downwards; see View.searchEnd.
func (d *DB) get(key []byte, at, end uint64) (Version, error) {
	for {
		v, ok, oldest, err := d.probe(key, at, end)
		if errors.Is(err, badgerguard.ErrValueLost) { // or it was moved just now
			v, ok, oldest, err = d.probe(key, at, end)
		}
		if err != nil || ok {
			return v, err
		}
		end = max(at, oldest-1)
	}
}

// probe looks for the version at index at in the newest entry of key at or below end. If all
// versions of that entry are too new, ok is false and oldest is the lowest of their indexes.
func (d *DB) probe(key []byte, at, end uint64) (_ Version, ok bool, oldest uint64, err error) {
	txn := d.Guard.Badger.NewTransactionAt(firstVersion+end, false)
	defer txn.Discard()
	item, err := txn.Get(key)
	switch {
	case errors.Is(err, badger.ErrKeyNotFound) && end > at:
		v, err := findBelowTombstone(txn, key, at)
		return v, true, 0, err
	case errors.Is(err, badger.ErrKeyNotFound):
		return Version{Tombstone: true}, true, 0, nil
	case err != nil:
		return Version{}, false, 0, fmt.Errorf("store: read: %w: %w", err, badgerguard.ErrDamaged)
	case itemIndex(item) <= at:
		value, err := itemValue(item)
		return Version{Index: itemIndex(item), Value: value}, true, 0, err
	}
	return itemAt(item, at)
}

// findBelowTombstone returns the version at index at of a key that does not exist at the version of
// txn. Badger's Get does not tell the index of a tombstone, so this needs an iterator.
func findBelowTombstone(txn *badger.Txn, key []byte, at uint64) (Version, error) {
	it := txn.NewKeyIterator(key, badger.IteratorOptions{})
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		v, ok, _, err := itemAt(it.Item(), at)
		if err != nil || ok {
			return v, err
		}
	}
	return Version{Tombstone: true}, nil
}

// itemIndex returns the index of an entry, the newest one if it is a pack.
func itemIndex(item *badger.Item) uint64 { return item.Version() - firstVersion }

// itemValue returns the value of an entry, the newest one if it is a pack.
func itemValue(item *badger.Item) (value string, err error) {
	err = badgerguard.ReadValue(item, func(b []byte) error {
		if item.UserMeta() == metaPack {
			n, size := binary.Uvarint(b)
			if size <= 0 || n > uint64(len(b)-size) {
				return wire.ErrMalformed
			}
			b = b[size:][:n]
		}
		value = string(b)
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("store: read: %w: %w", err, badgerguard.ErrDamaged)
	}
	return value, nil
}

// itemVersions calls each for the versions in an entry, newest first, until it returns false.
// Values are valid only during the call, because copying would be most of the cost.
func itemVersions(item *badger.Item, each func(Version) bool) error {
	if item.IsDeletedOrExpired() {
		each(Version{Index: itemIndex(item), Tombstone: true})
		return nil
	}
	if item.UserMeta() != metaPack {
		value, err := itemValue(item)
		if err == nil {
			each(Version{Index: itemIndex(item), Value: value})
		}
		return err
	}
	err := badgerguard.ReadValue(item, func(b []byte) error {
		return decodePack(unsafe.String(unsafe.SliceData(b), len(b)), itemIndex(item), each)
	})
	if err != nil {
		return fmt.Errorf("store: read: %w: %w", err, badgerguard.ErrDamaged)
	}
	return nil
}

// itemAt returns the newest version in an entry that is not newer than at, and the lowest index
// that it has examined.
func itemAt(item *badger.Item, at uint64) (found Version, ok bool, oldest uint64, err error) {
	oldest = itemIndex(item)
	if oldest > at && item.UserMeta() != metaPack {
		return Version{}, false, oldest, nil
	}
	err = itemVersions(item, func(v Version) bool {
		oldest = v.Index
		if ok = v.Index <= at; ok {
			found = v
			found.Value = strings.Clone(v.Value) // the pack's memory belongs to Badger
		}
		return !ok
	})
	return found, ok, oldest, err
}
