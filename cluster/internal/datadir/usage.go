package datadir

import (
	"io/fs"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// Usage measures the size of a directory, and caches it for a second. The zero value is ready, and
// safe for concurrent use.
type Usage struct {
	mu       sync.Mutex
	measured time.Time
	bytes    int64
}

// Bytes returns the bytes allocated to the files below dir, as du counts them.
// dir must be the same in every call.
func (u *Usage) Bytes(dir string) int64 {
	const blockBytes = 512 // the unit of Stat_t.Blocks
	u.mu.Lock()
	defer u.mu.Unlock()
	if time.Since(u.measured) < time.Second {
		return u.bytes
	}
	u.bytes = 0
	// Errors are skipped: compactions remove files during the walk.
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		var st syscall.Stat_t
		if syscall.Lstat(path, &st) == nil {
			u.bytes += st.Blocks * blockBytes
		}
		return nil
	})
	u.measured = time.Now()
	return u.bytes
}
