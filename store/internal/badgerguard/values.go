package badgerguard

import (
	"bytes"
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

// ValueThreshold is the smallest size from which a database may keep values in its value log, unless its
// Options name another.
const ValueThreshold = 4 << 10

// VerifyValues returns ErrDamaged if a value is lost that a read may need. The caller must have told
// Badger which versions it may discard. Only the goroutine that writes may call it.
func (d *DB) VerifyValues() (err error) {
	limit, spans := int64(math.MaxInt64), d.pointers
	if d.quickOpen {
		limit = quickOpenBytes
	}
	if d.written {
		spans = []keySpan{{}}
	}
	d.poll.mu.Lock()
	defer d.poll.mu.Unlock()
	d.poll.unverified, err = d.verifySpans(spans, limit)
	return err
}

// quickOpenBytes is how much of the entries VerifyValues reads with Options.QuickOpen.
const quickOpenBytes = 32 << 20

// verifyValues reads the values that the entries from a key on point to. It stops before the first
// key after about limit bytes of entries, and returns that key, or nil at the end.
func (d *DB) verifyValues(from []byte, limit int64) (next []byte, err error) {
	return d.verifySpans([]keySpan{{first: string(from)}}, limit)
}

// verifySpans is verifyValues for the keys of ascending spans. A span without a last key has no end.
//
// The logs alone cannot be verified: a torn write at their end is harmless, and a missing end is not.
// Obsolete versions are skipped. A rewrite leaves their old pointers in the lower levels, where they
// show again when a compaction has dropped the copy.
func (d *DB) verifySpans(spans []keySpan, limit int64) (next []byte, err error) {
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{AllVersions: true})
	defer it.Close()
	discardTs := d.discardTs() // after the iterator has its tables, so no lower than their compactions used
	var (
		key      []byte
		obsolete bool // the remaining versions of key
	)
	for i, span := range spans {
		if i == 0 || it.Valid() && string(it.Item().Key()) < span.first {
			it.Seek([]byte(span.first))
		}
		for ; it.Valid() && (span.last == "" || string(it.Item().Key()) <= span.last); it.Next() {
			item := it.Item()
			if !bytes.Equal(item.Key(), key) {
				if limit <= 0 {
					return item.KeyCopy(nil), nil
				}
				key, obsolete = item.KeyCopy(key), false
			}
			size := item.EstimatedSize()
			limit -= size + entryOverhead
			skip := obsolete || size < d.leastLogged
			if obsolete = item.Version() <= discardTs; skip {
				continue
			}
			if err := ReadValue(item, func([]byte) error { return nil }); err != nil {
				return nil, fmt.Errorf("store: %s: %w", d.dir, err)
			}
		}
	}
	return nil, nil
}
