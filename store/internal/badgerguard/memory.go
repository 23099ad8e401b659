package badgerguard

import (
	"os"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

// hasMemtable reports whether dir has the log of a memtable, which a clean Close does not leave.
func hasMemtable(dir string) bool { return largerMemtable(dir, 0) }

// largerMemtable reports whether dir has a memtable log of more than size bytes, as left by a
// killed process that had more memory. Badger replays a log into an arena of the configured size,
// and exits the process if the log does not fit.
func largerMemtable(dir string, size int64) bool {
	logs, _ := dirglob.Glob(dir, "*.mem") // Open has just read the directory
	for _, log := range logs {
		if info, err := os.Stat(log); err == nil && info.Size() > size {
			return true
		}
	}
	return false
}

// Oversized reports whether Open had to use larger memtables than requested, to replay a log of a
// process that had more memory. Closing and reopening the database gives the requested size.
func (d *DB) Oversized() bool { return d.oversized }

// FreeBuffers releases the buffers that Badger keeps for building tables. In a member limited to
// 128 MiB they were 30 of the 80 MiB in use.
func (d *DB) FreeBuffers() {
	const fresh = 512 // size of the buffer that an empty pool allocates
	pool := d.bufferPool()
	for kept := true; kept; {
		b := pool.Get(fresh, "")
		kept = b.Allocated() > fresh
		b.Release()
	}
}
