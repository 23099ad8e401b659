package durable

import (
	"cmp"
	"errors"
	"fmt"
	"os"
)

// TempSuffix ends the name of every File until it is committed.
const TempSuffix = ".tmp"

// File is a temporary file with mode 0600 that replaces another when it is
// committed. Readers see the old content or the new, also after a power cut.
// The caller defers Discard. A File is not safe for concurrent use.
type File struct {
	*os.File
	committed bool
}

// Create creates a File named path + TempSuffix. It overwrites one that a crash
// left behind, so the caller must be the only writer of path.
func Create(path string) (*File, error) {
	f, err := os.OpenFile(path+TempSuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	return &File{File: f}, nil
}

// CreateIn creates a hidden File with a random name. It is for directories that
// other programs use too.
func CreateIn(dir string) (*File, error) {
	f, err := os.CreateTemp(dir, ".witan-*"+TempSuffix)
	if err != nil {
		return nil, fmt.Errorf("cannot create a file in %s: %w", dir, errors.Unwrap(err))
	}
	return &File{File: f}, nil
}

// Close syncs and closes the file. Further calls do nothing.
func (f *File) Close() error {
	err := f.Sync()
	if errors.Is(err, os.ErrClosed) {
		return nil
	}
	return cmp.Or(err, f.File.Close())
}

// Commit closes the file and renames it to path, which must be in the same
// directory. If it returns nil, the content and the name are on disk.
func (f *File) Commit(path string) error {
	if err := f.Close(); err != nil {
		return err
	}
	err := Rename(f.Name(), path)
	f.committed = err == nil
	return err
}

// Discard closes and removes the file, unless it was committed.
func (f *File) Discard() {
	if !f.committed {
		_ = f.File.Close()
		_ = os.Remove(f.Name())
	}
}

// WriteFile replaces the content of path with data, by Create and Commit.
func WriteFile(path string, data []byte) error {
	f, err := Create(path)
	if err != nil {
		return err
	}
	defer f.Discard()
	if _, err := f.Write(data); err != nil {
		return err
	}
	return f.Commit(path)
}
