package mvcc

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"
)

// maxRunBytes bounds the values of a versionRun, beside its first one.
const maxRunBytes = 256 << 10

// versionRun holds consecutive versions of one key, for a reader that walks back through its history.
// A lookup per version would copy and decode the same pack each time.
type versionRun struct {
	key      string
	length   int       // the number of versions to read at once
	low      uint64    // versions before the one that was current at this index may have lost their values
	versions []Version // descending
	upTo     uint64    // the first version is current up to this index at least
}

// ReadBack announces that about n versions of key will be read, from newer to older ones.
func (v *View) ReadBack(key string, n int) {
	v.run = &versionRun{key: key, length: max(n, 1), low: v.low}
}

// at returns the version that was current at index, if the run has it.
func (r *versionRun) at(index uint64) (Version, bool) {
	i, _ := slices.BinarySearchFunc(r.versions, index, func(v Version, index uint64) int { return cmp.Compare(index, v.Index) })
	if index > r.upTo || i == len(r.versions) {
		return Version{}, false
	}
	return r.versions[i], true
}

// read replaces the run by the versions from index at down. See DB.get for end.
func (r *versionRun) read(d *DB, at, end uint64) error {
	txn := d.Guard.Badger.NewTransactionAt(firstVersion+end, false)
	defer txn.Discard()
	it := txn.NewKeyIterator([]byte(r.key), badger.IteratorOptions{})
	defer it.Close()
	r.versions, r.upTo = r.versions[:0], at
	lowest, size, more := uint64(math.MaxUint64), 0, true
	for it.Rewind(); more && it.Valid(); it.Next() {
		if itemIndex(it.Item()) > at && it.Item().UserMeta() != metaPack {
			continue
		}
		err := itemVersions(it.Item(), func(v Version) bool {
			if v.Index <= at && v.Index < lowest { // a torn flush leaves duplicates
				lowest, v.Value = v.Index, strings.Clone(v.Value)
				r.versions = append(r.versions, v)
				size += len(v.Value)
				more = len(r.versions) < r.length && size < maxRunBytes && v.Index > r.low
			}
			return more
		})
		if err != nil {
			r.versions = nil
			return err
		}
	}
	if more {
		r.versions = append(r.versions, Version{Tombstone: true}) // before its first version
	}
	return nil
}
