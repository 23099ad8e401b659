package store

import (
	"bytes"

	"github.com/dgraph-io/badger/v4"
)

// diskCursor walks the places of a database that held something at one index.
type diskCursor struct {
	txn  *badger.Txn
	it   *badger.Iterator
	db   *database
	to   []byte
	at   uint64
	last []byte // place walked past, whose older versions are skipped

	tombstones bool // stop at deleted keys, too

	gone  bool
	place string
	index uint64
	err   error
	older *version // what is there, if it is in a pack below its newest version
}

// seek returns a cursor before the first place of [from, to) that has changed after
// since. See get for end.
func (d *database) seek(from, to string, at, end, since uint64) *diskCursor {
	c := &diskCursor{txn: d.badger.NewTransactionAt(firstVersion+end, false), db: d, to: []byte(to), at: at}
	// All versions, because Badger's own skipping of old versions and emptied
	// places knows no upper bound and walks every version of a place.
	o := badger.IteratorOptions{Prefix: commonPrefix(from, to), AllVersions: true}
	if since > 0 {
		o.SinceTs = firstVersion + since // passes over whole tables, too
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

// manyVersions is from how many versions of one place on a seek to the next
// place is cheaper than walking.
const manyVersions = 8

// next goes to the next place and reports whether there is one. If there is
// none, err may say why.
func (c *diskCursor) next() bool {
	found := c.walk()
	if c.err == nil {
		c.err = c.db.guard.ReadErr()
	}
	return found && c.err == nil
}

func (c *diskCursor) walk() bool {
	for walked := 0; c.it.Valid(); {
		item := c.it.Item()
		key := item.Key()
		if c.last != nil && bytes.Equal(key, c.last) {
			if walked++; walked < manyVersions {
				c.it.Next()
			} else {
				c.it.Seek(append(c.last, 0))
			}
			continue
		}
		if bytes.Compare(key, c.to) >= 0 {
			return false
		}
		walked = 0
		found, err := c.look(item)
		if err != nil {
			c.err = err
			return false
		}
		if found {
			return true
		}
		c.it.Next()
	}
	return false
}

// look looks for what the place of an item held, and reports whether it was something.
func (c *diskCursor) look(item *badger.Item) (found bool, err error) {
	c.older = nil
	index, gone := itemIndex(item), item.IsDeletedOrExpired()
	if index > c.at {
		v, ok, _, err := itemAt(item, c.at)
		if err != nil || !ok {
			return false, err
		}
		c.older, index, gone = &v, v.index, v.gone
	}
	c.last = append(c.last[:0], item.Key()...)
	if gone && !c.tombstones {
		return false, nil
	}
	c.place, c.index, c.gone = string(c.last), index, gone
	return true, nil
}

// value returns what is at the place the cursor is at.
func (c *diskCursor) value() (string, error) {
	if c.gone {
		return "", nil
	}
	if c.older != nil {
		return c.older.value, nil
	}
	return itemValue(c.it.Item())
}

func (c *diskCursor) close() {
	c.it.Close()
	c.txn.Discard()
}
