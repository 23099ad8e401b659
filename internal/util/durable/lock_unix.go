//go:build unix

package durable

import (
	"errors"
	"os"
	"syscall"
)

// ErrLocked means that the lock is held already.
var ErrLocked = errors.New("in use by another process")

// LockedFile is a file on which this process holds a flock.
type LockedFile struct{ *os.File }

// Close unlocks and closes the file. Closing alone would not release the lock while another goroutine
// starts a program, because the child shares all open files between fork and exec.
func (f *LockedFile) Close() error {
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // if this fails, the last close releases the lock
	return f.File.Close()
}

// Lock opens or creates a lock file and locks it exclusively, without waiting.
// The lock is released when the file is closed or the process ends.
func Lock(path string) (*LockedFile, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, ErrLocked
		}
		return nil, &os.PathError{Op: "lock", Path: path, Err: err}
	}
	return &LockedFile{File: f}, nil
}
