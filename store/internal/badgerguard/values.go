package badgerguard

import (
	"fmt"
	"math"

	"github.com/dgraph-io/badger/v4"
)

// ErrValueLost means that an entry points to a value that its value log does not have intact. It
// wraps ErrDamaged. Only a reader with an open iterator can rely on it: after a Get the value may
// have been moved by a rewrite of the log, and the Get must be repeated.
var ErrValueLost = fmt.Errorf("a value is missing from the value log, or its checksum is wrong: %w", ErrDamaged)

// ReadValue is item.Value with an error for a value that cannot be read. Badger only logs that, and
// passes an empty value.
func ReadValue(item *badger.Item, use func([]byte) error) error {
	return item.Value(func(value []byte) error {
		if len(value) == 0 && item.ValueSize() > 0 {
			return ErrValueLost
		}
		return use(value)
	})
}

// ValueThreshold is the smallest size from which a database may keep values in its value log.
const ValueThreshold = 4 << 10

// verifyValues reads the values that the entries from a key on point to. It stops before the first
// key after about limit bytes of entries, and returns that key, or nil at the end.
//
// The logs alone cannot be verified: a torn write at their end is harmless, and a missing end is not.
func (d *DB) verifyValues(from []byte, limit int64) (next []byte, err error) {
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{AllVersions: true})
	defer it.Close()
	var last []byte
	for it.Seek(from); it.Valid(); it.Next() {
		item := it.Item()
		if limit <= 0 && string(item.Key()) != string(last) {
			return item.KeyCopy(nil), nil
		}
		size := item.EstimatedSize()
		if limit -= size + entryOverhead; limit <= 0 {
			last = item.KeyCopy(last)
		}
		if size < ValueThreshold {
			continue
		}
		if err := ReadValue(item, func([]byte) error { return nil }); err != nil {
			return nil, fmt.Errorf("store: %s: %w", d.dir, err)
		}
	}
	return nil, nil
}
