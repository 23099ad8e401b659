package badgerguard

import (
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// releaseArena gives the unused pages of the memtable back to the system. They hold zeros, and read as
// zeros afterwards. Go clears all of a new arena if one of its pages was used before, and an idle store
// would keep that memory. It must be called before the first write.
func (d *DB) releaseArena() {
	if private(d.Badger, "mt").IsNil() { // the database is read-only
		return
	}
	used := field[atomic.Uint32](d.Badger, "mt", "sl", "arena", "n").Load()
	free := (*field[[]byte](d.Badger, "mt", "sl", "arena", "buf"))[used:]
	page := os.Getpagesize()
	offset := int(uintptr(unsafe.Pointer(unsafe.SliceData(free))) % uintptr(page)) //nolint:gosec // only for the alignment
	if first := page - offset; len(free) >= first+page {
		free = free[first:]
		_ = unix.Madvise(free[:len(free)/page*page], unix.MADV_DONTNEED) // it only saves memory
	}
}
