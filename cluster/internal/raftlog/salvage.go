package raftlog

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// Clone gives the directory to a raft log with the content of that in the data directory from. Opening a log
// replaces its write-ahead logs by what could be read of them, so offline commands open a clone. The large files
// never change, and are only linked.
func Clone(from, to string) error {
	from, err := filepath.Abs(datadir.RaftDir(from))
	if err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(from), ".", func(path string, e fs.DirEntry, err error) error {
		source, target := filepath.Join(from, path), filepath.Join(datadir.RaftDir(to), path)
		switch {
		case err != nil:
			return err
		case e.IsDir():
			return os.MkdirAll(target, 0o700)
		case slices.Contains([]string{".sst", ".blob", ".gbsnap"}, filepath.Ext(path)) && os.Symlink(source, target) == nil:
			return nil
		}
		return copyFile(source, target)
	})
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// Salvage is ReadLog and Verify for a log that may be damaged. It always returns a Log, which ends before the first
// unreadable entry above the index applied. The error says why the log may have been longer.
func (h *Host) Salvage(r datadir.Replica, applied uint64) (*Log, error) {
	l, err := h.readLog(r.Shard)
	if err != nil {
		return &Log{}, err
	}
	if !l.Exists && r.Started {
		return l, cmp.Or(h.log.checkEmptied(r.Shard), errors.New("it is gone"))
	}
	skip, good := func(uint64, []byte) error { return nil }, max(applied+1, l.First)-1
	if err := l.Scan(good+1, l.Last, func(index uint64, _ []byte) error { good = index; return nil }); err != nil {
		for good < l.Last && l.Scan(good+1, good+1, skip) == nil { // a batch fails as a whole
			good++
		}
		l.Last, l.Commit = good, min(l.Commit, good)
		return l, err
	}
	return l, h.verifyLog(r.Shard)
}

// damageError is an error of Host.damaged.
type damageError struct{ error }

func (e damageError) Unwrap() error { return errors.Unwrap(e.error) }

// Cause returns the first line of an error of this package, without the advice for a member that starts.
func Cause(err error) string {
	if damage, ok := errors.AsType[damageError](err); ok {
		err = damage.Unwrap()
	}
	return firstLine(err)
}
