package render

import (
	"fmt"
	"io/fs"
	"os/user"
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
		return permissions{mode: 0o644, uid: -1, gid: -1}
	}
	stat := info.Sys().(*syscall.Stat_t)
	return permissions{mode: info.Mode().Perm(), uid: int(stat.Uid), gid: int(stat.Gid)}
}

// permissions returns the resource's configured permissions, with the existing file's as defaults.
func (r resource) permissions(existing fs.FileInfo) (p permissions, err error) {
	p = permissionsOf(existing)
	if r.Mode != "" {
		mode, err := strconv.ParseUint(strings.TrimPrefix(r.Mode, "0o"), 8, 9)
		if err != nil {
			return p, fmt.Errorf("mode %q is not an octal number up to 0777", r.Mode)
		}
		p.mode = fs.FileMode(mode)
	}
	if r.UID != nil {
		p.uid = *r.UID
	} else if r.Owner != "" {
		if p.uid, err = userID(r.Owner); err != nil {
			return p, err
		}
	}
	if r.GID != nil {
		p.gid = *r.GID
	} else if r.Group != "" {
		p.gid, err = groupID(r.Group)
	}
	return p, err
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
