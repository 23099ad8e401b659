package offline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/internal/util/durable"
)

// This file has what a restore does to the data directory before it fills it, and after a failure.

// splitMissing returns the nearest of dir and its parents that exists, and those that do not, the deepest first.
func splitMissing(dir string) (existing string, missing []string) {
	for dir = filepath.Clean(dir); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		missing = append(missing, dir)
	}
	return dir, missing
}

// maxSystemUID is the default of useradd's SYS_UID_MAX.
const maxSystemUID = 999

// giveToService gives a directory that root has just made to the system account that owns its parent, such as the
// packages' /var/lib/witan. datadir.Borrow does the same for the files. A directory in a person's home stays root's.
// If this fails, the member's start names the owner and the cure.
func giveToService(dir string) {
	var parent syscall.Stat_t
	if os.Geteuid() != 0 || syscall.Stat(filepath.Dir(dir), &parent) != nil || parent.Uid == 0 || parent.Uid > maxSystemUID {
		return
	}
	if f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0); err == nil { // the account can plant a link
		defer f.Close()
		_ = f.Chown(int(parent.Uid), int(parent.Gid))
	}
}

// lockUnused creates and locks an empty data directory for a command, and marks it as intended.
func lockUnused(dir, command string) (*datadir.Lock, error) {
	_, missing := splitMissing(dir)
	if err := datadir.Create(dir); err != nil {
		return nil, err
	}
	if len(missing) == 1 {
		giveToService(missing[0])
	}
	if err := datadir.CheckUnused(dir); err != nil { // before the lock adds a file
		return nil, fmt.Errorf("cluster: %s: %w", command, err)
	}
	lock, err := datadir.Borrow(dir)
	if errors.Is(err, durable.ErrLocked) {
		return nil, fmt.Errorf("%w; stop the member first", err)
	}
	if err != nil {
		return nil, err
	}
	if err := datadir.CheckUnused(dir); err != nil { // and under it, since undoRestore deletes stores
		return nil, errors.Join(fmt.Errorf("cluster: %s: %w", command, err), lock.Close())
	}
	if err := errors.Join(datadir.ForgetInstance(dir), datafiles.MarkIntended(dir), datadir.KeepEtcdOut(dir)); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

// claimEmpty is lockUnused, and marks the directory as an unfinished restore.
func claimEmpty(dir string) (*datadir.Lock, error) {
	lock, err := lockUnused(dir, "restore")
	if err != nil {
		return nil, err
	}
	if err := durable.WriteFile(filepath.Join(dir, datadir.RestoringFile), []byte("witan restore has not finished here\n")); err != nil {
		return nil, errors.Join(fmt.Errorf("cluster: restore: %w", err), lock.Close())
	}
	return lock, nil
}

// undoRestore removes the files of a failed restore. It removes the marker last.
func undoRestore(dir string) error {
	paths, err := dirglob.Glob(dir, "group-*")
	if err != nil {
		return err
	}
	for _, name := range []string{datadir.IdentityFile, datafiles.Intended, datadir.EtcdGuardDir, datadir.LockFile} {
		paths = append(paths, filepath.Join(dir, name))
	}
	for _, path := range paths {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("cluster: restore: %w", err)
		}
	}
	return removeSync(dir, datadir.RestoringFile)
}

func removeSync(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); err != nil {
		return err
	}
	return durable.Sync(dir)
}
