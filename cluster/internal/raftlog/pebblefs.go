package raftlog

import (
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/vfs"
	"golang.org/x/sys/unix"
)

// pebbleFS is the file system under the raft log. It calls Config.BeforeWrite, and gives each
// write-ahead log (WAL) its full length when it is created.
//
// Pebble preallocates a WAL's blocks but not its length, so every fsync would also write the new
// length. Avoiding that saves a single client a sixth of the time and CPU per write. Replay treats
// the zeros as the end of the WAL.
type pebbleFS struct{ vfs.FS }

// walBytes returns a little more than the WAL of a memtable needs.
func walBytes(memtable uint64) int64 { return int64(memtable + memtable/8) }

// installPebbleFS replaces Pebble's default file system, because Dragonboat accepts no other.
var installPebbleFS = sync.OnceFunc(func() { vfs.Default = pebbleFS{vfs.Default} })

// openLogs maps the absolute path of each open raft directory to its *Config. All members in a
// process share one pebbleFS.
var openLogs sync.Map

// configOf returns the Config of the log that a file belongs to, or defaults if there is none.
func configOf(name string) *Config {
	for dir, c := range openLogs.Range {
		if strings.HasPrefix(name, dir.(string)+string(filepath.Separator)) {
			return c.(*Config)
		}
	}
	return &Config{BeforeWrite: func() {}, MemtableBytes: MaxMemtableBytes}
}

// Create implements vfs.FS.
func (fs pebbleFS) Create(name string) (vfs.File, error) {
	c := configOf(name)
	c.BeforeWrite()
	f, err := fs.FS.Create(name)
	if err != nil {
		return nil, err
	}
	file, ok := f.(osFile)
	if !ok {
		return f, nil
	}
	if strings.HasSuffix(name, ".log") {
		_ = allocateLength(file.Fd(), walBytes(c.memtableSize())) // if unsupported, the file grows as usual
	}
	return retryingFile{file, c.BeforeWrite}, nil
}

// ReuseForWrite implements vfs.FS.
func (fs pebbleFS) ReuseForWrite(oldname, newname string) (vfs.File, error) {
	configOf(newname).BeforeWrite()
	return fs.FS.ReuseForWrite(oldname, newname)
}

// Rename implements vfs.FS.
func (fs pebbleFS) Rename(oldname, newname string) error {
	configOf(newname).BeforeWrite()
	return fs.FS.Rename(oldname, newname)
}

// osFile is a file of the default file system. Pebble needs its descriptor to allocate and sync.
type osFile interface {
	vfs.File
	Fd() uintptr
}

// retryingFile retries writes on a full disk. Pebble cannot recover from a failed write, and
// beforeWrite may release the member's reserve of space.
type retryingFile struct {
	osFile
	beforeWrite func()
}

// Writes are retried for 5 s. If no space can be freed, the member stops before that.
const (
	fullDiskRetries = 100
	fullDiskPause   = 50 * time.Millisecond
)

// Write implements io.Writer.
func (f retryingFile) Write(p []byte) (written int, err error) {
	for attempt := 0; ; attempt++ {
		n, err := f.osFile.Write(p[written:])
		if written += n; !errors.Is(err, unix.ENOSPC) || attempt == fullDiskRetries {
			return written, err
		}
		f.beforeWrite()
		if attempt > 0 {
			time.Sleep(fullDiskPause)
		}
	}
}
