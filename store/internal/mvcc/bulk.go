package mvcc

import (
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/ristretto/v2/z"
)

// bulkPageBytes is the amount of data that a BulkWriter passes to Badger at once.
const bulkPageBytes = 1 << 20

// BulkWriter fills a new database with sorted keys. It is about three times as fast as an
// [Importer], because Badger writes the tables of its last level directly. The database is durable
// after Commit and Close. A BulkWriter is not safe for concurrent use.
type BulkWriter struct {
	db        *DB
	stream    *badger.StreamWriter
	page      *z.Buffer
	committed bool
}

// NewBulkWriter creates a database in dir, with tables of tableBytes each. On a slow disk Badger
// holds up to 16 of them in memory. The caller must call Close.
func NewBulkWriter(dir string, o DBOptions, tableBytes int64) (*BulkWriter, error) {
	// Tables of the last level have 32 times the base size.
	options := o.Memory.badgerOptions(dir).WithSyncWrites(false).WithBaseTableSize(tableBytes / 32)
	// Values stay in the tables as far as Badger allows, because only those get their blocks in advance
	// here. It limits a request to 15 % of the memtable, and one must hold a value and the longest key.
	const longestKey = 96 << 10
	db, err := open(options.WithValueThreshold(min(1<<20, options.MemTableSize*15/100-longestKey)), o)
	if err != nil {
		return nil, err
	}
	w := &BulkWriter{db: db, stream: db.Guard.Badger.NewStreamWriter(), page: z.NewBuffer(bulkPageBytes, "bulk")}
	if err := w.stream.Prepare(); err != nil {
		return nil, errors.Join(fmt.Errorf("store: bulk load: %w", err), w.Close())
	}
	return w, nil
}

// Add writes a version that is not a tombstone. Keys must be strictly ascending.
func (w *BulkWriter) Add(m Mutation) error {
	badger.KVToBuffer(&pb.KV{Key: []byte(m.Key), Value: []byte(m.Value), Version: firstVersion + m.Index}, w.page)
	if w.page.LenNoPadding() < bulkPageBytes {
		return nil
	}
	if err := w.stream.Write(w.page); err != nil {
		return fmt.Errorf("store: bulk load: %w", err)
	}
	w.page.Reset()
	return nil
}

// Commit writes the buffered data, then further versions in any order, then the checkpoint record.
func (w *BulkWriter) Commit(unsorted []Mutation, record []byte) error {
	if err := w.finish(unsorted); err != nil {
		return fmt.Errorf("store: bulk load: %w", err)
	}
	w.committed = true
	return w.db.writeCheckpoint(record)
}

func (w *BulkWriter) finish(unsorted []Mutation) error {
	if err := w.stream.Write(w.page); err != nil {
		return err
	}
	if err := w.stream.Flush(); err != nil {
		return err
	}
	rest := w.db.Guard.NewWriter()
	for _, m := range unsorted {
		if err := rest.Add(versionEntry(m.Key, m.Version)); err != nil {
			return err
		}
	}
	return rest.Flush()
}

// Close closes the database. Without a successful Commit the caller should delete it.
func (w *BulkWriter) Close() error {
	if !w.committed {
		w.stream.Cancel()
	}
	return errors.Join(w.page.Release(), w.db.Close())
}
