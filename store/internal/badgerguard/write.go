package badgerguard

import (
	"math"

	"github.com/dgraph-io/badger/v4"
)

// Entry is one version of a key.
type Entry struct {
	Key     string
	Version uint64 // Badger's timestamp
	Value   []byte
	Meta    byte // Badger's user metadata
	Delete  bool // the entry is a tombstone; Value and Meta are ignored
}

func (e *Entry) addTo(batch *badger.WriteBatch) error {
	if e.Delete {
		return batch.DeleteAt([]byte(e.Key), e.Version)
	}
	return batch.SetEntryAt(badger.NewEntry([]byte(e.Key), e.Value).WithMeta(e.Meta), e.Version)
}

// Writer writes entries in requests that are small enough for Badger not to split them. It sends
// one request at a time, allocates disk space before each, and marks a new memtable after each.
// The entries are not atomic: any subset may survive a crash.
type Writer struct {
	d     *DB
	batch *badger.WriteBatch
	size  int
	count int
}

// NewWriter returns an empty Writer. The caller should defer Cancel.
func (d *DB) NewWriter() *Writer { return &Writer{d: d} }

// Limits of a request for a memtable of maxMemtableSize. Badger's own limits are 15 % of the
// memtable (1.2 MB) and 13,107 entries.
const (
	requestBytes   = 1 << 20
	requestEntries = 10_000
	entryOverhead  = 128
)

// memtableStep exceeds the space of one request in the log of a memtable.
const memtableStep = 2 << 20

// scaled converts a limit for maxMemtableSize to the memtable size of this database.
func (d *DB) scaled(n int) int { return int(int64(n) * d.memtableSize / maxMemtableSize) }

// Add queues an entry. If the current request is full, Add writes it first. The caller must not
// change e.Value afterwards.
func (w *Writer) Add(e Entry) error {
	size := len(e.Key) + len(e.Value) + entryOverhead
	if w.count > 0 && (w.size+size > w.d.scaled(requestBytes) || w.count >= w.d.scaled(requestEntries)) {
		if err := w.Flush(); err != nil {
			return err
		}
	}
	if len(e.Value) >= w.d.threshold {
		if err := w.d.allocateValueLog(w.size + size); err != nil {
			return err
		}
	}
	if w.batch == nil {
		w.batch = w.d.Badger.NewManagedWriteBatch()
	}
	w.size, w.count = w.size+size, w.count+1
	return e.addTo(w.batch)
}

// Flush writes the queued entries. With SyncWrites they are durable when it returns.
func (w *Writer) Flush() error {
	if w.batch == nil {
		return nil
	}
	if err := w.d.allocateMemtable(w.size); err != nil {
		return err
	}
	batch := w.batch
	defer batch.Cancel()
	w.batch, w.size, w.count = nil, 0, 0
	if err := batch.Flush(); err != nil {
		return err
	}
	return w.d.markMemtable()
}

// Cancel discards the queued entries. After a successful Flush it does nothing.
func (w *Writer) Cancel() {
	if w.batch != nil {
		w.batch.Cancel()
	}
}

// Commit writes the record that declares all earlier writes complete, in a transaction of its
// own, and raises the high-water mark to version. Each call must use a higher version.
func (d *DB) Commit(key string, value []byte, version uint64) error {
	if err := d.allocateMemtable(len(value) + entryOverhead); err != nil {
		return err
	}
	txn := d.Badger.NewTransactionAt(math.MaxUint64, true)
	defer txn.Discard()
	if err := txn.Set([]byte(key), value); err != nil {
		return err
	}
	if err := txn.CommitAt(version, nil); err != nil {
		return err
	}
	d.recordProgress(progress{commit: version})
	return nil
}
