package badgerguard

import (
	"math"
	"unsafe"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
)

// Entry is one version of a key.
type Entry struct {
	Key     string
	Version uint64 // Badger's timestamp
	Value   []byte
	Meta    byte // Badger's user metadata
	Delete  bool // the entry is a tombstone; Value and Meta are ignored
}

func (e *Entry) addTo(batch *badger.KVLoader) error {
	key := unsafe.Slice(unsafe.StringData(e.Key), len(e.Key)) //nolint:gosec // Badger copies it
	if e.Delete {
		return batch.Set(&pb.KV{Key: key, Version: e.Version, Meta: []byte{bitDelete}})
	}
	return batch.Set(&pb.KV{Key: key, Version: e.Version, Value: e.Value, UserMeta: []byte{e.Meta}})
}

// Writer writes entries in requests that are small enough for Badger not to split them. It sends
// one request at a time, allocates disk space before each, and marks a new memtable after each.
// The entries are not atomic: any subset may survive a crash.
//
// It uses Badger's loader, which keeps the order of the entries. A WriteBatch shuffles them in a map, and
// each insertion into the memtable then misses the processor's caches.
type Writer struct {
	d     *DB
	batch *badger.KVLoader
	queued
}

// queued is an upper estimate of the size of a request.
type queued struct {
	count      int
	inMemtable int // bytes
	inValueLog int // bytes
}

// with returns the size of the request after a further entry.
func (q queued) with(key string, value []byte, threshold int) queued {
	q.count++
	q.inMemtable += len(key) + entryOverhead
	if len(value) >= threshold {
		q.inValueLog += len(key) + len(value) + entryOverhead
	} else {
		q.inMemtable += len(value)
	}
	return q
}

// NewWriter returns an empty Writer. Entries that are not flushed may be lost.
func (d *DB) NewWriter() *Writer { return &Writer{d: d} }

// Limits of a request for a memtable of maxMemtableSize. Badger's own limits are 15 % of the
// memtable (1.2 MB) and 13,107 entries.
const (
	requestBytes      = 1 << 20
	requestEntries    = 10_000
	entryOverhead     = 128
	requestValueBytes = 4 << 20 // in the value log; Badger has no such limit
)

// memtableStep exceeds the space of one request in the log of a memtable.
const memtableStep = 2 << 20

// scaled converts a limit for maxMemtableSize to the memtable size of this database.
func (d *DB) scaled(n int) int { return int(int64(n) * d.memtableSize / maxMemtableSize) }

// Add queues an entry. If the current request is full, Add writes it first. The caller must not
// change e.Value afterwards.
func (w *Writer) Add(e Entry) error {
	d := w.d
	q := w.with(e.Key, e.Value, d.threshold)
	if q.inMemtable > d.scaled(requestBytes) || q.inValueLog > d.scaled(requestValueBytes) || q.count > d.scaled(requestEntries) {
		if err := w.Flush(); err != nil {
			return err
		}
		q = w.with(e.Key, e.Value, d.threshold)
	}
	if w.batch == nil {
		if err := d.fitMemtables(); err != nil {
			return err
		}
		w.batch = d.Badger.NewKVLoader(1)
	}
	w.queued = q
	return e.addTo(w.batch)
}

// Flush writes the queued entries. With SyncWrites they are durable when it returns.
func (w *Writer) Flush() error {
	if w.batch == nil {
		return nil
	}
	w.d.rate.add(int64(w.inMemtable + w.inValueLog))
	err := w.d.request(w.inMemtable, w.inValueLog, w.batch.Finish)
	w.batch, w.queued = nil, queued{}
	if err != nil {
		return err
	}
	return w.d.markMemtable()
}

// request allocates the given bytes in the two logs, and calls write.
func (d *DB) request(inMemtable, inValueLog int, write func() error) error {
	d.pointers, d.written = nil, true
	d.resting.Store(false)
	if err := d.allocateMemtable(inMemtable); err != nil {
		return err
	}
	if inValueLog == 0 {
		return write()
	}
	if err := d.allocateValueLog(inValueLog); err != nil {
		return err
	}
	d.values.unrotated += int64(inValueLog)
	if done, err := d.valueWrites.run(write); done {
		return err
	}
	return d.Err()
}

// Commit writes the record that declares all earlier writes complete, in a transaction of its
// own, and raises the high-water mark to version. Each call must use a higher version.
func (d *DB) Commit(key string, value []byte, version uint64) error {
	q := queued{}.with(key, value, d.threshold)
	err := d.request(q.inMemtable, q.inValueLog, func() error {
		txn := d.Badger.NewTransactionAt(math.MaxUint64, true)
		defer txn.Discard()
		if err := txn.Set([]byte(key), value); err != nil {
			return err
		}
		return txn.CommitAt(version, nil)
	})
	if err != nil {
		return err
	}
	d.recordProgress(progress{commit: version})
	return nil
}
