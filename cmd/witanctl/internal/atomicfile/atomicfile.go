// Package atomicfile replaces files so that readers see the old content or the
// new, also after a power cut.
package atomicfile

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// File is a hidden file with mode 0600 that does not have its final name yet.
type File struct{ *os.File }

// Create creates a File in dir. The caller defers Discard.
func Create(dir string) (File, error) {
	f, err := os.CreateTemp(dir, ".witanctl-*.tmp")
	if err != nil {
		return File{}, fmt.Errorf("cannot create a file in %s: %w", dir, errors.Unwrap(err))
	}
	return File{f}, nil
}

// Close writes the content to disk and closes the file. It may be called again.
func (f File) Close() error {
	err := f.Sync()
	if errors.Is(err, os.ErrClosed) {
		return nil
	}
	return cmp.Or(err, f.File.Close())
}

// Commit closes the file and gives it a name in the same directory.
func (f File) Commit(name string) error {
	if err := f.Close(); err != nil {
		return err
	}
	return os.Rename(f.Name(), name)
}

// Discard removes the file, unless it was committed.
func (f File) Discard() {
	_ = f.File.Close()
	_ = os.Remove(f.Name())
}

// Write replaces the named file with one that contains data.
func Write(name string, data []byte) error {
	f, err := Create(filepath.Dir(name))
	if err != nil {
		return err
	}
	defer f.Discard()
	if _, err := f.Write(data); err != nil {
		return err
	}
	return f.Commit(name)
}
