//go:build unix

package durable

import (
	"errors"
	"os"
	"path/filepath"
)

// Sync writes a file, or the entries of a directory, to disk. A file that was
// created, renamed or removed is only durable after its directory is synced.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Rename gives a file another name in the same directory, and syncs the directory.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return Sync(filepath.Dir(to))
}
