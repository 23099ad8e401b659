//go:build unix

package render

import (
	"io/fs"
	"syscall"

	"golang.org/x/sys/unix"
)

// noFollow keeps an open from following a symbolic link.
const noFollow = syscall.O_NOFOLLOW

// umask is read before any goroutine can create a file, because the only way to read it is to change it.
var umask = func() fs.FileMode {
	mask := unix.Umask(0o077)
	unix.Umask(mask)
	return fs.FileMode(mask)
}()

func ownerOf(info fs.FileInfo) (uid, gid int) {
	stat := info.Sys().(*syscall.Stat_t)
	return int(stat.Uid), int(stat.Gid)
}

// storedMode returns the mode that a file shows after it was given one.
func storedMode(mode fs.FileMode) fs.FileMode { return mode }

func isWritable(path string) bool { return unix.Access(path, unix.W_OK) == nil }

// copyACL has nothing to do: the mode and the owner say who may read a file.
func copyACL(_, _ string) error { return nil }
