package cluster

import (
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/vfs"
	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// raftFiles is the file system that Pebble keeps raft logs in. Pebble gives a log its blocks beforehand but not its length, so that
// every sync of an entry writes the new length, too. Here a log has the length from the beginning: replay takes zeros for its end. A lone writer needs
// a sixth less of the time and of the CPU for a write.
type raftFiles struct{ vfs.FS }

// raftLogBytes is a little more than the largest memtable of the raft log takes in its log.
const raftLogBytes = raftMemtable + raftMemtable/8

// useRaftFiles makes Pebble use raftFiles: Dragonboat lets nobody give it another file system, but Pebble takes the default one from a variable.
//
//nolint:gochecknoglobals // as that is
var useRaftFiles = sync.OnceFunc(func() { vfs.Default = raftFiles{vfs.Default} })

// raftRooms has, by raft directory, what is called before a file is made there and when one finds no room.
//
//nolint:gochecknoglobals // as raftFiles is for all nodes of the process
var raftRooms sync.Map

// raftRoomOf returns under which name a data directory is in raftRooms. Dragonboat names its files from the root on.
func raftRoomOf(dataDir string) string {
	dir := datadir.RaftDir(dataDir)
	if abs, err := filepath.Abs(dir); err == nil { // else Dragonboat does not start
		return abs
	}
	return dir
}

// roomOf returns what makes room for a file.
func roomOf(name string) (room func()) {
	room = func() {}
	raftRooms.Range(func(dir, f any) bool {
		found := strings.HasPrefix(name, dir.(string)+string(filepath.Separator))
		if found {
			room = f.(func())
		}
		return !found
	})
	return room
}

// Create implements vfs.FS.
func (fs raftFiles) Create(name string) (vfs.File, error) {
	room := roomOf(name)
	room()
	f, err := fs.FS.Create(name)
	if err != nil {
		return nil, err
	}
	file, ok := f.(osFile)
	if !ok {
		return f, nil
	}
	if strings.HasSuffix(name, ".log") {
		_ = allocateLength(file.Fd(), raftLogBytes) // not all file systems can; the log grows then
	}
	return raftFile{file, room}, nil
}

// ReuseForWrite implements vfs.FS.
func (fs raftFiles) ReuseForWrite(oldname, newname string) (vfs.File, error) {
	roomOf(newname)()
	return fs.FS.ReuseForWrite(oldname, newname)
}

// Rename implements vfs.FS.
func (fs raftFiles) Rename(oldname, newname string) error {
	roomOf(newname)()
	return fs.FS.Rename(oldname, newname)
}

// osFile is what the default file system gives. Pebble allocates and syncs by the descriptor.
type osFile interface {
	vfs.File
	Fd() uintptr
}

// raftFile waits for room where a disk is full: Pebble has no way back from an error, and the member has a reserve to give.
type raftFile struct {
	osFile
	room func()
}

// A full disk is waited for 5 s. The member ends before that if there is no more room to be had.
const (
	roomAttempts = 100
	roomPause    = 50 * time.Millisecond
)

// Write implements io.Writer.
func (f raftFile) Write(p []byte) (written int, err error) {
	for attempt := 0; ; attempt++ {
		n, err := f.osFile.Write(p[written:])
		if written += n; !errors.Is(err, unix.ENOSPC) || attempt == roomAttempts {
			return written, err
		}
		f.room()
		if attempt > 0 {
			time.Sleep(roomPause)
		}
	}
}
