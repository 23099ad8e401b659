package badgerguard

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"
	_ "unsafe" // for go:linkname

	"golang.org/x/sys/unix"
)

// Badger makes its files with holes and writes them through memory that they are mapped to. Where a hole finds no room on
// the disk, the process gets SIGBUS, which nothing can catch. So a file gets its blocks before it is mapped, and a full disk is an
// error that Badger returns, or a wait until there is room. Badger has no way to be given another file system, but maps
// all its files through one function of golang.org/x/sys, which is reached by its linker name.

// mapper has the functions with which x/sys maps files. The struct is the beginning of the one there (TestMappedFilesHaveBlocks).
//
//go:linkname mapper golang.org/x/sys/unix.mapper
var mapper *struct {
	sync.Mutex
	active map[*byte][]byte
	mmap   func(addr, length uintptr, prot, flags, fd int, offset int64) (uintptr, error)
	munmap func(addr, length uintptr) error
}

// installMmapHook makes every file of a database that is mapped from now on have its blocks.
//
//nolint:gochecknoglobals // as mapper is
var installMmapHook = sync.OnceFunc(func() {
	mmap := mapper.mmap
	mapper.mmap = func(addr, length uintptr, prot, flags, fd int, offset int64) (uintptr, error) {
		if prot&unix.PROT_WRITE != 0 && flags&unix.MAP_SHARED != 0 {
			if err := allocateForMmap(fd, int64(length)); err != nil {
				return 0, err
			}
		}
		return mmap(addr, length, prot, flags, fd, offset)
	}
})

// openDirs has the databases that are open, by their directories.
//
//nolint:gochecknoglobals // as mapper is
var openDirs sync.Map

// openDir is where a database is.
type openDir struct {
	dir  os.FileInfo
	room func() // Options.Room
}

// registerDir makes every file that is mapped in the directory of a database have its blocks, until it is told to forget it.
func registerDir(dir string, room func()) (forget func(), err error) {
	installMmapHook()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	resolved, err := filepath.EvalSymlinks(dir)
	if err == nil {
		resolved, err = filepath.Abs(resolved)
	}
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	info, err := os.Stat(resolved)
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	openDirs.Store(resolved, openDir{info, room})
	return func() { openDirs.Delete(resolved) }, nil
}

// allocateForMmap gives a file of a database that is about to be mapped the blocks that will be written.
func allocateForMmap(fd int, length int64) error {
	path, err := os.Readlink("/proc/self/fd/" + strconv.Itoa(fd))
	if err != nil {
		return nil // without /proc it is as it was
	}
	found, ok := openDirs.Load(filepath.Dir(path))
	if !ok {
		return nil
	}
	p := found.(openDir)
	if err := p.checkMoved(path); err != nil {
		return err
	}
	switch filepath.Ext(path) {
	case ".mem":
		length = min(length, memtableStep)
	case ".vlog":
		length = min(length, valueLogBlocks)
	}
	return allocate(fd, length, p.room)
}

// checkMoved returns an error if a file that Badger has just opened by its name is in somebody else's directory.
func (p openDir) checkMoved(path string) error {
	now, err := os.Stat(filepath.Dir(path))
	if err == nil && os.SameFile(now, p.dir) {
		return nil
	}
	if filepath.Ext(path) == ".sst" { // which Badger only creates
		_ = os.Remove(path)
	}
	return fmt.Errorf("the database is no longer in %s: %w", filepath.Dir(path), errors.Join(err, unix.ESTALE))
}

const (
	// memtableStep is more than a request takes in the log of a memtable, and memtableBlocks more than there ever is in one: it is
	// full from 8 MB on, and then takes no other request.
	memtableStep   = 2 << 20
	memtableBlocks = 10 << 20
	// valueLogBlocks is for the header. Most value logs never have more.
	valueLogBlocks = 4096
	// largestKey is more than Badger takes for one.
	largestKey = 1 << 16
)

// A full disk is waited for 10 s. Whoever owns the store ends it sooner.
const (
	roomAttempts = 200
	roomPause    = 50 * time.Millisecond
)

// allocate gives a file blocks up to a length. Where there is no room it makes some, and tries again for a while.
func allocate(fd int, length int64, room func()) error {
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err == nil && st.Blocks*512 >= length {
		return nil
	}
	for attempt := 0; ; attempt++ {
		err := unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 0, length)
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case !errors.Is(err, unix.ENOSPC):
			return nil // not all file systems can; an error of the disk is for those who write
		case room == nil || attempt == roomAttempts:
			return err
		}
		room()
		if attempt > 0 {
			time.Sleep(roomPause)
		}
	}
}

// allocateMemtable makes sure that there are blocks for a request of a size, which is no less than what it takes in a memtable. Badger may begin
// another memtable for it, and does not survive that there is no room for its log then. So an empty log is laid ready for that.
func (d *DB) allocateMemtable(size int) error {
	d.followMemtables()
	m := &d.active
	m.written += int64(size)
	if want := min(m.written+memtableStep, memtableBlocks); want > m.allocated {
		want = min(want+memtableStep, memtableBlocks)
		if err := d.allocateFile(memtablePath(d.dir, m.file), 0, want); err != nil {
			return err
		}
		m.allocated = want
	}
	if m.spare || m.written < int64(d.scaled(memtableBlocks/2)) {
		return nil
	}
	spare := memtablePath(d.dir, m.file+1)
	if err := d.allocateFile(spare, os.O_CREATE, memtableStep); err != nil {
		return errors.Join(err, os.Remove(spare))
	}
	m.spare = true
	return nil
}

func (d *DB) allocateFile(path string, flag int, length int64) error {
	f, err := os.OpenFile(path, os.O_RDWR|flag, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(allocate(int(f.Fd()), length, d.room), f.Close())
}

// allocateValueLog gives the value log that is in use room for a value.
func (d *DB) allocateValueLog(size int) error {
	logs, err := filepath.Glob(filepath.Join(d.dir, "*.vlog"))
	if err != nil || len(logs) == 0 {
		return err
	}
	return d.allocateFile(logs[len(logs)-1], 0, valueLogSize+int64(size)+largestKey)
}
