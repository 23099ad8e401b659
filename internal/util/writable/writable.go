// Package writable checks in advance that this process may write to a directory. The error of a
// failed write names one file; the errors here name the user, the owner and the cure.
package writable

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/util/shell"
)

const dirAccess = unix.R_OK | unix.W_OK | unix.X_OK

// Dir returns an error if permissions or a read-only file system keep this process from writing to
// dir, or from creating it. It leaves all other problems to the write.
func Dir(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	existing := dir
	info, err := os.Stat(existing)
	hidden := errors.Is(err, fs.ErrPermission)
	for err != nil && existing != filepath.Dir(existing) {
		existing = filepath.Dir(existing)
		info, err = os.Stat(existing)
	}
	switch {
	case err != nil || !info.IsDir():
		return nil
	case existing == dir:
		return explain(dir, info, denied(dir, dirAccess), "write to", ownAdvice(dir, info))
	case hidden:
		return explain(existing, info, unix.EACCES, "enter", "allow that (chmod o+x "+shell.Quote(existing)+"), or choose another directory")
	}
	return explain(existing, info, denied(existing, unix.W_OK|unix.X_OK), "create a directory in",
		fmt.Sprintf("create it as root: mkdir -p %s && chown %s %[1]s", shell.Quote(dir), self()))
}

// Tree is like Dir for path and all that is below it. path is a file or a directory in dir, and may
// be missing. Such files are often left by a command that was run as root.
func Tree(dir, path string) error {
	return filepath.WalkDir(path, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil // it is gone; a directory's permissions are checked before it is read
		}
		info, err := e.Info()
		if err != nil {
			return nil
		}
		mode := uint32(unix.R_OK | unix.W_OK)
		if e.IsDir() {
			mode = dirAccess
		} else if owner(info) == os.Geteuid() {
			mode = unix.R_OK // databases only read their finished files
		}
		return explain(path, info, denied(path, mode), "write to", ownAdvice(dir, info))
	})
}

// denied returns the reason why an access is not allowed, or nil. Both calls must reject: the first
// ignores capabilities, and the second may be emulated without regard to access control lists.
func denied(path string, mode uint32) error {
	err := unix.Access(path, mode)
	if errors.Is(err, unix.EROFS) || errors.Is(err, fs.ErrPermission) && unix.Faccessat(unix.AT_FDCWD, path, mode, unix.AT_EACCESS) != nil {
		return err
	}
	return nil
}

// explain returns nil if cause is nil.
func explain(path string, info fs.FileInfo, cause error, action, advice string) error {
	switch {
	case cause == nil:
		return nil
	case errors.Is(cause, unix.EROFS):
		return fmt.Errorf("%s is on a %w; mount a writable volume there (under systemd, list it in ReadWritePaths=), or choose another directory", path, cause)
	}
	return fmt.Errorf("user %d may not %s %s, which has the owner %d and the mode %04o (%w); %s",
		os.Geteuid(), action, path, owner(info), info.Mode().Perm(), cause, advice)
}

// ownAdvice says how to get access to dir, in which info is the obstacle.
func ownAdvice(dir string, info fs.FileInfo) string {
	if owner(info) == os.Geteuid() {
		return "run chmod -R u+rwX " + shell.Quote(dir)
	}
	return fmt.Sprintf("run chown -R %s %s as root (for a container, on the host's directory; in Kubernetes, set fsGroup: %d)",
		self(), shell.Quote(dir), os.Getegid())
}

func self() string { return fmt.Sprintf("%d:%d", os.Geteuid(), os.Getegid()) }

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
