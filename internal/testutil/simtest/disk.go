package simtest

import (
	"io/fs"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Disk gives a data directory a size. It changes only the free space that the member sees: no write fails.
// It is safe for concurrent use.
type Disk struct {
	dir  string
	size int64

	mu       sync.Mutex
	left     int64 // see Leave
	used     int64
	measured time.Time
}

var disks sync.Map // by directory

// NewDisk puts dir on a disk of size bytes until the test ends.
func NewDisk(tb testing.TB, dir string, size int64) *Disk {
	d := &Disk{dir: dir, size: size, left: size}
	disks.Store(dir, d)
	tb.Cleanup(func() { disks.Delete(dir) })
	return d
}

// Leave lets another program take all but so many free bytes, whatever the member writes or deletes. The size of
// the disk ends that.
func (d *Disk) Leave(free int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.left = free
}

// Free returns the free bytes. A member asks before each write, so the emptier the disk is, the more rarely
// are its files measured.
func (d *Disk) Free() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if age := time.Since(d.measured); age >= time.Second || d.used > d.size/2 && age >= 50*time.Millisecond || d.used > d.size/8*7 {
		d.used, d.measured = allocated(d.dir), time.Now()
	}
	return max(min(d.size-d.used, d.left), 0)
}

// allocated counts blocks, because the stores have sparse files. It skips files that vanish meanwhile.
func allocated(dir string) (bytes int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			bytes += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return nil
	})
	return bytes
}

// diskSpace is testseam.DiskSpace.
func diskSpace(dir string) (free, size uint64) {
	found, _ := disks.Load(dir)
	if d, ok := found.(*Disk); ok {
		return uint64(d.Free()), uint64(d.size)
	}
	return 0, 0
}
