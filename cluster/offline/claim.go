package offline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/dirglob"
	"github.com/witan-kv/witan/internal/durable"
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

// claimEmpty creates and locks an empty data directory, and marks it as an unfinished restore.
func claimEmpty(dir string) (_ *datadir.Lock, err error) {
	if err := datadir.Create(dir); err != nil {
		return nil, err
	}
	if err := datadir.CheckUnused(dir); err != nil { // before the lock adds a file
		return nil, fmt.Errorf("cluster: restore: %w", err)
	}
	lock, err := datadir.Borrow(dir)
	if errors.Is(err, durable.ErrLocked) {
		return nil, fmt.Errorf("%w; stop the member first", err)
	}
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			lock.Close()
		}
	}()
	if err := datadir.CheckUnused(dir); err != nil { // and under it, since undoRestore deletes stores
		return nil, fmt.Errorf("cluster: restore: %w", err)
	}
	if err := durable.WriteFile(filepath.Join(dir, datadir.RestoringFile), []byte("witan restore has not finished here\n")); err != nil {
		return nil, fmt.Errorf("cluster: restore: %w", err)
	}
	return lock, datadir.ForgetInstance(dir)
}

// undoRestore removes the files of a failed restore. It removes the marker last.
func undoRestore(dir string) error {
	groups, err := dirglob.Glob(dir, "group-*")
	if err != nil {
		return err
	}
	for _, path := range append(groups, filepath.Join(dir, datadir.IdentityFile), filepath.Join(dir, datadir.LockFile)) {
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
