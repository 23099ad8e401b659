package durable

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/windows"
)

// A file that another program has open cannot be renamed or replaced. Virus scanners open each new file for a moment.
const (
	renameAttempts = 20
	renamePause    = 50 * time.Millisecond
)

// Sync writes a file to disk, for which Windows needs it open for writing. A directory cannot be synced there.
func Sync(path string) error {
	if info, err := os.Stat(path); err != nil || info.IsDir() {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Rename gives a file another name in the same directory, and returns when that is on disk.
// As on Unix, it replaces a file that is read-only.
func Rename(from, to string) (err error) {
	if info, statErr := os.Lstat(to); statErr == nil && info.Mode().IsRegular() && info.Mode()&0o200 == 0 && os.Chmod(to, 0o600) == nil {
		defer func() {
			if err != nil {
				_ = os.Chmod(to, info.Mode()) // the first error says more
			}
		}()
	}
	for attempt := 1; ; attempt++ {
		if err = move(from, to); err == nil {
			return nil
		}
		if busy := errors.Is(err, windows.ERROR_ACCESS_DENIED) || errors.Is(err, windows.ERROR_SHARING_VIOLATION); !busy || attempt == renameAttempts {
			return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
		}
		time.Sleep(renamePause)
	}
}

func move(from, to string) error {
	source, errFrom := windows.UTF16PtrFromString(from)
	target, errTo := windows.UTF16PtrFromString(to)
	if err := errors.Join(errFrom, errTo); err != nil {
		return err
	}
	return windows.MoveFileEx(source, target, windows.MOVEFILE_REPLACE_EXISTING|windows.MOVEFILE_WRITE_THROUGH)
}
