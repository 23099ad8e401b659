package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/witan-kv/witan/internal/util/durable"
)

// Lock is the exclusive lock of a data directory. It is safe for concurrent use.
type Lock struct {
	dir  string
	file *durable.LockedFile
	path string      // of file
	held os.FileInfo // of file; no other file gets its identity while it is open

	owner *syscall.Stat_t // see Borrow; nil if the files stay with this process's user
}

// LockDir locks a data directory. It fails at once if the directory is locked already, or if this
// user cannot write to it.
func LockDir(dir string) (*Lock, error) {
	if err := checkWritable(dir); err != nil {
		return nil, err
	}
	path := filepath.Join(dir, LockFile)
	file, err := durable.Lock(path)
	if errors.Is(err, durable.ErrLocked) {
		return nil, fmt.Errorf("cluster: the data directory %s is %w", dir, err)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: open the data directory: %w", err)
	}
	held, err := file.Stat()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cluster: open the data directory: %w", err), file.Close())
	}
	return &Lock{dir: dir, file: file, path: path, held: held}, nil
}

// errLost means that the path of the data directory no longer leads to this member's files.
var errLost = errors.New("the data directory is lost")

// Check returns an error if the locked directory is no longer at its path, because it was removed,
// unmounted or replaced. After that, no file may be created, renamed or removed there.
func (l *Lock) Check() error {
	now, err := os.Stat(l.path)
	if err == nil && os.SameFile(l.held, now) {
		return nil
	}
	what := "there is another one in its place"
	if err != nil {
		what = err.Error()
	}
	return fmt.Errorf("cluster: %w: %s was removed, or its disk was taken away (%s); nothing is written any more: "+
		"bring it back and start the member again, or replace the member", errLost, l.dir, what)
}

// Close releases the lock.
func (l *Lock) Close() error { return errors.Join(l.giveBack(), l.file.Close()) }
