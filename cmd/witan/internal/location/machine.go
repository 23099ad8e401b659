package location

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/util/writable"
)

// Machine is the environment in which a command runs.
type Machine struct {
	Container bool // it runs in witan's image
	WorkDir   string
	Mounts    []Mount
	Disk      Disk
}

// Disk answers questions about absolute paths.
type Disk interface {
	Inspect(dir string) Contents
	Same(a, b string) bool
	Resolve(path string) string // follows symbolic links, as far as the path exists
}

// Contents is what a directory holds.
type Contents struct {
	HasData     bool // a member's data, or a part of it
	HasEtcdData bool // see EtcdData
	Gateway     bool // a gateway has used it
	Intended    bool // see datafiles.MarkIntended
	Unreadable  bool
	Started     bool      // the member has run
	Saved       time.Time // when it was created or last started
	Name        string    // of the member; "" if it is unknown
	PeerURLs    []string  // likewise
}

func (c Contents) inUse() bool { return c.HasData || c.Gateway }

// ThisMachine describes the environment of this process.
func ThisMachine(container bool) Machine {
	m := Machine{Container: container, Disk: localDisk{}}
	m.WorkDir, _ = os.Getwd()            // without it, paths stay relative
	infos, _ := mountinfo.GetMounts(nil) // without /proc, no volume is known
	for _, info := range infos {
		mount := Mount{Path: info.Mountpoint, Storage: storageOf(info)}
		mount.ReadOnly = slices.Contains(strings.Split(info.Options, ","), "ro")
		if container && mount.Storage == Volume { // on a host, any mount may be a network disk that hangs
			if stat, err := os.Stat(mount.Path); err == nil && !stat.IsDir() {
				continue
			}
			mount.Writable = writable.Dir(mount.Path) == nil
			mount.Input = !mount.Writable && !systemPath.MatchString(mount.Path) && hasFiles(mount.Path)
		}
		m.Mounts = append(m.Mounts, mount)
	}
	return m
}

// hasFiles tells a mount that supplies files from a new volume, which usually belongs to root and is not writable either.
func hasFiles(dir string) bool {
	entries, _ := os.ReadDir(dir) // what cannot be read is no input
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !datafiles.IsIncidental(e.Name()) })
}

// HasData reports whether dir holds a member's data, or a part of it.
func HasData(dir string) bool {
	return exists(dir, "identity.json") || exists(dir, "raft") || exists(dir, "group-0")
}

// EtcdData returns the path of etcd's files in dir, or "" if there are none. If this user may not look into member/,
// it returns the path of that folder, and readable is false. That is the usual state after etcd has run as root.
func EtcdData(dir string) (path string, readable bool) {
	folder := filepath.Join(dir, "member")
	if _, err := os.Lstat(folder); err != nil {
		return "", false
	}
	for _, name := range []string{"wal", "snap"} {
		switch _, err := os.Stat(filepath.Join(folder, name)); {
		case err == nil:
			return filepath.Join(folder, name), true
		case errors.Is(err, fs.ErrPermission):
			return folder, false
		}
	}
	return "", false
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

type localDisk struct{}

func (localDisk) Inspect(dir string) Contents {
	_, err := os.Stat(filepath.Join(dir, datafiles.Intended))
	found := Contents{HasData: HasData(dir), Gateway: exists(dir, "proxy"), Intended: err == nil, Unreadable: errors.Is(err, fs.ErrPermission)}
	found.Name, found.PeerURLs = offline.Owner(dir)
	etcdData, _ := EtcdData(dir)
	found.HasEtcdData = etcdData != ""
	found.Started = exists(dir, "raft")
	if identity, err := os.Stat(filepath.Join(dir, "identity.json")); err == nil {
		found.Saved = identity.ModTime()
	}
	return found
}

func (localDisk) Same(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return a == b || errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

func (d localDisk) Resolve(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(d.Resolve(parent), filepath.Base(path))
	}
	return path
}
