package render

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"strings"
	"syscall"
)

// permissions are the mode and the owner of a file. An id of -1 is left to the system.
type permissions struct {
	mode     fs.FileMode
	uid, gid int
}

// permissionsOf returns those of a file, or for nil those of a new one.
func permissionsOf(info fs.FileInfo) permissions {
	if info == nil {
		return permissions{mode: storedMode(0o644), uid: -1, gid: -1}
	}
	uid, gid := ownerOf(info)
	return permissions{mode: info.Mode().Perm(), uid: uid, gid: gid}
}

// permissions returns the resource's configured permissions, with the existing file's as defaults.
func (r resource) permissions(existing fs.FileInfo) (p permissions, err error) {
	p = permissionsOf(existing)
	if existing == nil && !r.confd { // confd ignores the umask
		p.mode &^= umask
	}
	if r.Mode != "" {
		mode, err := strconv.ParseUint(strings.TrimPrefix(r.Mode, "0o"), 8, 9)
		if err != nil {
			return p, fmt.Errorf("mode %q is not an octal number up to 0777", r.Mode)
		}
		p.mode = storedMode(fs.FileMode(mode))
	}
	if runtime.GOOS == "windows" && r.Owner+r.Group != "" {
		return p, errors.New("an owner or a group cannot be set on Windows")
	}
	if r.UID != nil && *r.UID >= 0 { // -1 is confd's default
		p.uid = *r.UID
	} else if r.Owner != "" {
		if p.uid, err = userID(r.Owner); err != nil {
			return p, err
		}
	}
	if r.GID != nil && *r.GID >= 0 {
		p.gid = *r.GID
	} else if r.Group != "" {
		p.gid, err = groupID(r.Group)
	}
	return p, err
}

// chown gives a file the owner and the group. If that fails it still tries the group alone.
func (p permissions) chown(f *os.File) error {
	if p.uid == -1 && p.gid == -1 {
		return nil
	}
	err := f.Chown(p.uid, p.gid)
	if err != nil {
		_ = f.Chown(-1, p.gid)
	}
	return err
}

// change gives a file that has p those of the wanted permissions that differ.
func (p permissions) change(path string, want permissions) (err error) {
	if p.uid != want.uid || p.gid != want.gid {
		err = os.Chown(path, want.uid, want.gid)
	}
	if p.mode != want.mode {
		err = cmp.Or(err, os.Chmod(path, want.mode))
	}
	return err
}

// isDenied reports whether the user or the file system does not allow a change.
// EINVAL is the error for an id that the user namespace does not have.
func isDenied(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported)
}

func userID(name string) (int, error) {
	if u, err := user.Lookup(name); err == nil {
		name = u.Uid
	}
	return parseID("user", name)
}

func groupID(name string) (int, error) {
	if g, err := user.LookupGroup(name); err == nil {
		name = g.Gid
	}
	return parseID("group", name)
}

func parseID(kind, name string) (int, error) {
	id, err := strconv.Atoi(name)
	if err != nil || id < 0 {
		return 0, fmt.Errorf("there is no %s %q; create it, or give a number", kind, name)
	}
	return id, nil
}
