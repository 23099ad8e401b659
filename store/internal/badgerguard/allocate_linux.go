package badgerguard

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
	_ "unsafe" // for go:linkname

	"golang.org/x/sys/unix"
)

// Badger creates sparse files and writes them through memory maps. On a full disk such a write
// raises SIGBUS and ends the process. This file allocates the blocks first, so that a full disk
// causes a wait or an error. Badger has no file system interface, but it maps every file through
// one variable of golang.org/x/sys, where we install a hook.

// mapper holds the functions that x/sys maps files with. The struct must be a prefix of the one
// in x/sys.
//
//go:linkname mapper golang.org/x/sys/unix.mapper
var mapper *struct {
	sync.Mutex
	active map[*byte][]byte
	mmap   func(addr, length uintptr, prot, flags, fd int, offset int64) (uintptr, error)
	munmap func(addr, length uintptr) error
}

var (
	errHooked = errors.New("the hook was called")
	hookWorks bool // unix.Mmap calls mapper.mmap; otherwise only a full disk would show it
)

// init makes every shared, writable mapping call allocateForMmap first. x/sys reads the function
// without a lock, so it must be replaced before any goroutine can map a file.
func init() { //nolint:gochecknoinits // any later moment races
	mmap := mapper.mmap
	mapper.mmap = func(_, _ uintptr, _, _, _ int, _ int64) (uintptr, error) { return 0, errHooked }
	_, err := unix.Mmap(-1, 0, 1, 0, 0) // without the hook the kernel rejects these arguments
	hookWorks = errors.Is(err, errHooked)
	mapper.mmap = func(addr, length uintptr, prot, flags, fd int, offset int64) (uintptr, error) {
		if prot&unix.PROT_WRITE == 0 || flags&unix.MAP_SHARED == 0 {
			return mmap(addr, length, prot, flags, fd, offset)
		}
		syncedLog, err := allocateForMmap(fd, int64(length))
		if err != nil {
			return 0, err
		}
		if addr, err = mmap(addr, length, prot, flags, fd, offset); err == nil && syncedLog && isUnwritten(fd) {
			disableReadahead(addr, length)
		}
		return addr, err
	}
}

// openDirs maps the resolved path of each open database to its openDir.
var openDirs sync.Map

// openDir is the directory of an open database.
type openDir struct {
	dir      os.FileInfo
	synced   bool          // Badger syncs its logs after each request
	room     func()        // Options.Room
	overflow *atomic.Int64 // valueLogs.overflow
}

// registerDir creates dir and enables the hook for its files until unregister is called.
func registerDir(dir string, synced bool, room func(), overflow *atomic.Int64) (unregister func(), err error) {
	if !hookWorks {
		return nil, errors.New("store: this program was built with a version of golang.org/x/sys that it cannot use")
	}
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
	openDirs.Store(resolved, openDir{info, synced, room, overflow})
	return func() { openDirs.Delete(resolved) }, nil
}

// allocateForMmap allocates blocks for a file in a registered directory: all blocks of a table,
// and the first blocks of a log. It ignores other files. syncedLog is true for a log that Badger
// syncs after each request.
func allocateForMmap(fd int, length int64) (syncedLog bool, err error) {
	path, err := os.Readlink("/proc/self/fd/" + strconv.Itoa(fd))
	if err != nil {
		return false, nil // without /proc the file stays sparse
	}
	found, ok := openDirs.Load(filepath.Dir(path))
	if !ok {
		return false, nil
	}
	p := found.(openDir)
	if err := p.checkMoved(path); err != nil {
		return false, err
	}
	switch filepath.Ext(path) {
	case ".mem":
		syncedLog, length = p.synced, min(length, memtableStep)
	case ".vlog":
		syncedLog, length = p.synced, min(length, valueLogBlocks+p.overflow.Load())
	}
	return syncedLog, allocate(fd, length, p.room)
}

// checkMoved returns an error if the directory was moved or replaced since Open. Badger opens
// files by path, and would write into a directory that is no longer its own.
func (p openDir) checkMoved(path string) error {
	now, err := os.Stat(filepath.Dir(path))
	if err == nil && os.SameFile(now, p.dir) {
		return nil
	}
	if filepath.Ext(path) == ".sst" { // Badger has just created it
		_ = os.Remove(path)
	}
	return fmt.Errorf("the database is no longer in %s: %w", filepath.Dir(path), errors.Join(err, unix.ESTALE))
}

const (
	// memtableBlocks exceeds the size of any memtable log, because a memtable accepts no request
	// after it has reached 8 MB.
	memtableBlocks = 10 << 20
	// valueLogBlocks covers the header. The rest is allocated before each request.
	valueLogBlocks = 4096
)

// allocate waits up to 10 s for free space. The owner of the store usually stops it sooner.
const (
	roomAttempts = 200
	roomPause    = 50 * time.Millisecond
)

// allocate allocates the first length bytes of a file without changing its size. If the disk is
// full and room is not nil, it calls room and retries.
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
			return nil // success, no support for fallocate, or an error that the write will report
		case room == nil || attempt == roomAttempts:
			return err
		}
		room()
		if attempt > 0 {
			time.Sleep(roomPause)
		}
	}
}

// allocateMemtable allocates log space for a request of at most size bytes. Badger may start a
// new memtable for the request, and panics if it cannot create the log. So an empty spare log
// with allocated blocks is created when the active memtable is about half full.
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
	if m.written < memtableBlocks/2*d.memtableSize/maxMemtableSize {
		return nil
	}
	return d.allocateSpare()
}

// allocateSpare creates the log of the next memtable, unless it exists.
func (d *DB) allocateSpare() error {
	m := &d.active
	if m.spare {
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

// allocateValueLog allocates space in the active value log for size more bytes.
func (d *DB) allocateValueLog(size int) error {
	v := &d.values
	for inUse((v.active + 1).path(d.dir)) {
		v.active++
	}
	return d.allocateFile(v.active.path(d.dir), 0, d.valueLogEnd()+int64(size))
}
