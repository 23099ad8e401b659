package replicated

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Loader creates a store from versions, without a log. It is not safe for concurrent use.
type Loader struct {
	dir    string
	lock   *durable.LockedFile
	writer versionWriter
}

// versionWriter is mvcc.BulkWriter, or an unsortedWriter.
type versionWriter interface {
	Add(mvcc.Mutation) error
	Commit(rest []mvcc.Mutation, record []byte) error
	Close() error
}

type unsortedWriter struct{ *mvcc.Importer }

func (w unsortedWriter) Commit(rest []mvcc.Mutation, record []byte) error {
	for _, m := range rest {
		if err := w.Add(m); err != nil {
			return err
		}
	}
	return w.Importer.Commit(record)
}

// The sizes of the tables that are loaded, which bound the memory: see mvcc.NewBulkWriter.
const (
	bulkTableBytes    = 8 << 20 // divided among the groups
	minBulkTableBytes = 2 << 20
)

// NewLoader starts a store in o.Dir, which must not hold one. The caller must call Finish or Abort.
func NewLoader(o Options) (*Loader, error) {
	return newLoader(o, func(dir string) (versionWriter, error) {
		return mvcc.NewBulkWriter(dir, o.dbOptions(), max(int64(bulkTableBytes/o.Groups), minBulkTableBytes))
	})
}

// NewUnsortedLoader is like NewLoader. It is slower, but takes keys in any order, and a journal.
func NewUnsortedLoader(o Options) (*Loader, error) {
	return newLoader(o, func(dir string) (versionWriter, error) {
		importer, err := mvcc.NewImporter(dir, o.dbOptions())
		return unsortedWriter{importer}, err
	})
}

func newLoader(o Options, create func(dir string) (versionWriter, error)) (_ *Loader, err error) {
	lock, err := openLock(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = lock.Close()
		}
	}()
	if seqs, err := listDatabases(o.Dir); err != nil {
		return nil, err
	} else if len(seqs) > 0 {
		return nil, fmt.Errorf("store: %s holds a store already", o.Dir)
	}
	writer, err := create(databaseDir(o.Dir, 1))
	if err != nil {
		return nil, err
	}
	return &Loader{dir: o.Dir, lock: lock, writer: writer}, nil
}

// Add adds a version. After NewLoader, keys must be ascending.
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
