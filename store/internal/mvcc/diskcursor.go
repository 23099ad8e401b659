package mvcc

import (
	"bytes"

	"github.com/dgraph-io/badger/v4"
)

// diskCursor iterates over the keys on disk that existed at one index.
type diskCursor struct {
	txn  *badger.Txn
	it   *badger.Iterator
	db   *DB
	to   []byte
	at   uint64
	last []byte // the previous key, whose older versions are skipped

	tombstones bool // stop at deleted keys, too
	keysOnly   bool // all values are empty
	steps      int  // entries passed so far

	tombstone bool
	key       string
	index     uint64
	err       error
	older     *Version // the current version, if it came from inside of a pack
}

// seek returns a cursor before the first key of [from, to). Entries at or below index since are
// ignored. See DB.get for at and end.
func (d *DB) seek(from, to string, at, end, since uint64) *diskCursor {
	c := &diskCursor{txn: d.Guard.Badger.NewTransactionAt(firstVersion+end, false), db: d, to: []byte(to), at: at}
	// The cursor skips old versions and tombstones itself. Badger would step through every version
	// of a key, and would not stop at an upper bound.
	o := badger.IteratorOptions{Prefix: commonPrefix(from, to), AllVersions: true}
	if since > 0 {
		o.SinceTs = firstVersion + since // also skips whole tables
	}
	c.it = c.txn.NewIterator(o)
	c.it.Seek([]byte(from))
	return c
}

func commonPrefix(a, b string) []byte {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return []byte(a[:n])
}

// seekAfterVersions is the number of versions of one key after which seeking to the next key is
// cheaper than stepping.
const seekAfterVersions = 8

// next advances to the next key. It returns false at the end, or after setting c.err.
func (c *diskCursor) next() bool {
	found := c.walk()
	if c.err == nil {
		c.err = c.db.Guard.ReadErr()
	}
	return found && c.err == nil
}

func (c *diskCursor) walk() bool {
	for walked := 0; c.it.Valid(); c.steps++ {
		item := c.it.Item()
		key := item.Key()
		if c.last != nil && bytes.Equal(key, c.last) {
			if walked++; walked < seekAfterVersions {
				c.it.Next()
			} else {
				c.steps += seekAfterVersions
				c.it.Seek(append(c.last, 0))
			}
			continue
		}
		if bytes.Compare(key, c.to) >= 0 {
			return false
		}
		walked = 0
		found, err := c.visit(item)
		if err != nil {
			c.err = err
			return false
		}
		if found {
			c.steps++
			return true
		}
		c.it.Next()
	}
	return false
}

// visit positions the cursor on item and returns true if item has a version to report.
func (c *diskCursor) visit(item *badger.Item) (found bool, err error) {
	c.older = nil
	index, tombstone := itemIndex(item), item.IsDeletedOrExpired()
	if index > c.at {
		v, ok, _, err := itemAt(item, c.at)
		if err != nil || !ok {
			return false, err
		}
		c.older, index, tombstone = &v, v.Index, v.Tombstone
	}
	c.last = append(c.last[:0], item.Key()...)
	if tombstone && !c.tombstones {
		return false, nil
	}
	c.key, c.index, c.tombstone = string(c.last), index, tombstone
	return true, nil
}

// value returns the value of the current key.
func (c *diskCursor) value() (string, error) {
	if c.tombstone || c.keysOnly {
		return "", nil
	}
	if c.older != nil {
		return c.older.Value, nil
	}
	return itemValue(c.it.Item())
}

func (c *diskCursor) close() {
	c.it.Close()
	c.txn.Discard()
}
