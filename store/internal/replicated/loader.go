package replicated

import (
	"errors"
	"fmt"
	"os"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Loader creates a store from sorted versions, without a log. It is not safe for concurrent use.
type Loader struct {
	dir    string
	lock   *os.File
	writer *mvcc.BulkWriter
}

// The sizes of the tables that are loaded, which bound the memory: see mvcc.NewBulkWriter.
const (
	bulkTableBytes    = 8 << 20 // divided among the groups
	minBulkTableBytes = 2 << 20
)

// NewLoader starts a store in o.Dir, which must not hold one. The caller must call Finish or Abort.
func NewLoader(o Options) (_ *Loader, err error) {
	lock, err := openLock(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			lock.Close()
		}
	}()
	if seqs, err := listDatabases(o.Dir); err != nil {
		return nil, err
	} else if len(seqs) > 0 {
		return nil, fmt.Errorf("store: %s holds a store already", o.Dir)
	}
	tableBytes := max(int64(bulkTableBytes/o.Groups), minBulkTableBytes)
	writer, err := mvcc.NewBulkWriter(databaseDir(o.Dir, 1), o.dbOptions(), tableBytes)
	if err != nil {
		return nil, err
	}
	return &Loader{dir: o.Dir, lock: lock, writer: writer}, nil
}

// Add adds a version. Keys must be ascending.
func (l *Loader) Add(m mvcc.Mutation) error { return l.writer.Add(m) }

// Finish adds versions in any order and the checkpoint record, and makes the store durable. The
// Loader is closed even if Finish fails.
func (l *Loader) Finish(unsorted []mvcc.Mutation, record []byte) error {
	if err := l.writer.Commit(unsorted, record); err != nil {
		return errors.Join(err, l.Abort())
	}
	if err := errors.Join(l.writer.Close(), l.lock.Close()); err != nil {
		return fmt.Errorf("store: bulk load: %w", err)
	}
	return writeCurrent(l.dir, 1)
}

// Abort closes the Loader without creating a store. The caller should remove the directory.
func (l *Loader) Abort() error { return errors.Join(l.writer.Close(), l.lock.Close()) }
