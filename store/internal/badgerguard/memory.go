package badgerguard

import (
	"os"
	"path/filepath"
	"reflect"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/ristretto/v2/z"
)

// largerMemtable reports whether a memtable that a process has left may be larger than
// the given size: it was killed, and had more memory. Badger reads it into an arena of the size it
// is opened with, and ends the process if that is too small.
func largerMemtable(dir string, size int64) bool {
	logs, _ := filepath.Glob(filepath.Join(dir, "*.mem")) // the pattern is sound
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

// FreeBuffers lets go of the buffers that Badger keeps: 30 of 80 MiB in use, in a member that may
// have 128. The database must not be closed meanwhile.
func (d *DB) FreeBuffers() {
	const fresh = 512 // bytes of a buffer that was not kept but made now
	pool := bufferPool(d.Badger)
	for kept := pool != nil; kept; {
		b := pool.Get(fresh, "")
		kept = b.Allocated() > fresh
		b.Release()
	}
}

// bufferPool returns the buffers that Badger has made tables in and keeps for the next ones: up to eight,
// of some times the size of a memtable each. It has no option for them, and no method. nil if it has none.
func bufferPool(db *badger.DB) *z.AllocatorPool {
	field := reflect.ValueOf(db).Elem().FieldByName("allocPool")
	if !field.IsValid() || field.Type() != reflect.TypeFor[*z.AllocatorPool]() {
		return nil
	}
	return (*z.AllocatorPool)(field.UnsafePointer())
}
