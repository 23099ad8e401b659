package mvcc

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/wire"
)

// The journal holds state of the writer that changes while the frontier stands still, and is too
// large for the checkpoint record. It is one string of bytes, which a flush extends or replaces.
//
// It is stored in numbered parts. Like a segment, a part has the Badger version of the checkpoint that
// covers it. So the parts of a torn flush are known by their version, and the history keeps no part alive.
//
// Invariant: a part is deleted only after a durable checkpoint has replaced it.

// JournalKey is the key under which the whole journal is exported and imported.
const JournalKey = string(spaceJournal) + "ournal"

// maxPartBytes keeps a part well below Badger's limit for a value.
const maxPartBytes = 1 << 20

// JournalWrite is what one flush does to the journal. The zero value does nothing.
type JournalWrite struct {
	Bytes   []byte
	Replace bool // Bytes, which must not be empty, is the whole journal. Otherwise it is appended
}

// journalParts are the numbers of the parts on disk. [first, start) are obsolete, and [start, next) are
// the journal of the newest checkpoint.
type journalParts struct{ first, start, next uint64 }

func partKey(n uint64) string {
	return string(binary.BigEndian.AppendUint64([]byte{spaceJournal}, n))
}

// journalEntries calls each for the entries that delete the obsolete parts and write w.
func (d *DB) journalEntries(w JournalWrite, each func(badgerguard.Entry) error) error {
	for n := d.journal.first; n < d.journal.start; n++ {
		if err := each(badgerguard.Entry{Key: partKey(n), Version: d.commit + 1, Delete: true}); err != nil {
			return err
		}
	}
	n := d.journal.next
	for part := range slices.Chunk(w.Bytes, maxPartBytes) {
		e := badgerguard.Entry{Key: partKey(n), Version: d.commit + 1, Value: part}
		if w.Replace && n == d.journal.next {
			e.Meta = metaJournalStart
		}
		if err := each(e); err != nil {
			return err
		}
		n++
	}
	return nil
}

// advance records that the entries for w are written. The engine fails if no checkpoint follows.
func (p *journalParts) advance(w JournalWrite) {
	if p.first = p.start; w.Replace {
		p.start = p.next
	}
	p.next += uint64((len(w.Bytes) + maxPartBytes - 1) / maxPartBytes)
}

// findJournal sets d.journal. It returns the keys that a torn flush has written, and their highest version.
func (d *DB) findJournal(txn *badger.Txn) (torn [][]byte, newest uint64) {
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{spaceJournal}, AllVersions: true})
	defer it.Close()
	var last string
	for it.Rewind(); it.Valid(); it.Next() {
		item := it.Item()
		if string(item.Key()) == last {
			continue
		}
		last = string(item.Key())
		if item.Version() > d.commit {
			torn, newest = append(torn, item.KeyCopy(nil)), max(newest, item.Version())
		} else if !item.IsDeletedOrExpired() {
			d.journal.found(wire.BigEndian(last[1:]), item.UserMeta() == metaJournalStart)
		}
	}
	return torn, newest
}

// found records a part on disk. Parts are found in ascending order.
func (p *journalParts) found(n uint64, starts bool) {
	if p.next == 0 {
		p.first, p.start = n, n
	}
	if p.next = n + 1; starts {
		p.start = n
	}
}

// Journal returns the journal of the newest checkpoint. It must not run concurrently with a flush.
func (d *DB) Journal() (string, error) {
	txn := d.Guard.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	damaged := func(i int, err error) error {
		return fmt.Errorf("store: read part %d of the journal: %w: %w", d.journal.start+uint64(i), err, badgerguard.ErrDamaged)
	}
	var parts []*badger.Item
	var size int64
	for n := d.journal.start; n < d.journal.next; n++ {
		item, err := txn.Get([]byte(partKey(n)))
		if err != nil {
			return "", damaged(len(parts), err)
		}
		parts, size = append(parts, item), size+item.EstimatedSize()
	}
	var all strings.Builder
	all.Grow(int(size)) // a start waits for this, and growing step by step would copy all five times
	for i, item := range parts {
		err := badgerguard.ReadValue(item, func(part []byte) error {
			all.Write(part)
			return nil
		})
		if err != nil {
			return "", damaged(i, err)
		}
	}
	return all.String(), nil
}
