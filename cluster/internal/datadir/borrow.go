package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/writable"
)

// This file has the locks of offline commands, which may run as another user than the member, or on a read-only mount.

// Borrow is LockDir for an offline command. If root runs that in another user's directory, Close gives the member's
// files back to that user, because the member does not start with files of root.
func Borrow(dir string) (*Lock, error) {
	l, err := LockDir(dir)
	if err != nil || os.Geteuid() != 0 {
		return l, err
	}
	for _, path := range []string{filepath.Join(dir, IdentityFile), dir} { // a volume may be root's, and open to a group
		var st syscall.Stat_t
		if syscall.Stat(path, &st) == nil && st.Uid != 0 {
			l.owner = &st
			break
		}
	}
	return l, nil
}

// giveBack passes root's files of the member to the owner. That user can plant links, so it follows none out of the
// directory, and skips a file that has another name.
func (l *Lock) giveBack() error {
	if l.owner == nil {
		return nil
	}
	root, err := os.OpenRoot(l.dir)
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	defer root.Close()
	err = fs.WalkDir(root.FS(), ".", func(path string, e fs.DirEntry, err error) error {
		if !isMembers(path) {
			if path != "." && e.IsDir() {
				return fs.SkipDir // such as .snapshot, which may hold many copies of the volume
			}
			return nil
		}
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		if st := info.Sys().(*syscall.Stat_t); st.Uid != 0 || !e.IsDir() && st.Nlink > 1 {
			return nil
		}
		return root.Lchown(path, int(l.owner.Uid), int(l.owner.Gid))
	})
	if err != nil {
		return fmt.Errorf("cluster: files in %s now belong to root (%w); run chown -R %d:%d on the directory", l.dir, err, l.owner.Uid, l.owner.Gid)
	}
	return nil
}

// isMembers reports whether offline commands create a path, which is relative to the data directory.
func isMembers(path string) bool {
	return strings.HasPrefix(path, "raft") || strings.HasPrefix(path, "group-") || strings.HasPrefix(path, EtcdGuardDir) ||
		slices.Contains([]string{IdentityFile, NextIdentityFile, LockFile, ReserveFile, AwaitEmptyFile, datafiles.Intended}, path)
}

// ReadOnly reports whether this process cannot create files in dir.
func ReadOnly(dir string) bool { return writable.Dir(dir) != nil }

// WhileStopped calls read, and keeps a member from starting in dir meanwhile. It writes nothing. If the directory is
// locked, the error wraps durable.ErrLocked.
func WhileStopped(dir string, read func() error) error {
	file, err := os.Open(filepath.Join(dir, LockFile))
	if err == nil {
		lock := durable.LockedFile{File: file}
		defer func() { _ = lock.Close() }() // nothing was written
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	}
	switch {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return fmt.Errorf("cluster: the data directory %s is %w; stop the member first", dir, durable.ErrLocked)
	case err == nil, errors.Is(err, fs.ErrNotExist): // a member stops when its lock file is gone
		err = read()
	default:
		err = fmt.Errorf("cluster: open the data directory: %w", err)
	}
	if errors.Is(err, fs.ErrPermission) {
		return cmp.Or(checkWritable(dir), err) // that names the owner and the cure
	}
	return err
}
