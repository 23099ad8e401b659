package replicated

import (
	"fmt"
	"os"
	"time"
)

const (
	// releaseInterval is short because a scan or a compaction maps hundreds of megabytes a second.
	releaseInterval = 25 * time.Millisecond
	// releaseGrowth is the growth of mapped memory that is worth a system call for each table.
	releaseGrowth = 16 << 20
)

// releasePages keeps the files of a scratch store out of the resident memory, until the store is closed.
func (s *Store[H]) releasePages() {
	// Only rises count, or one store's release would hide the growth of another.
	for last, grown := mappedBytes(), 0; ; {
		select {
		case <-time.After(releaseInterval):
		case <-s.closing:
			return
		}
		now := mappedBytes()
		if last, grown = now, grown+max(now-last, 0); grown < releaseGrowth {
			continue
		}
		if db, release, err := s.Engine.Hold(); err == nil {
			db.Guard.ReleasePages()
			release()
		}
		last, grown = mappedBytes(), 0
	}
}

// mappedBytes returns the resident memory of the process that is backed by files. It is 0 except on Linux.
func mappedBytes() int {
	var size, resident, shared int
	statm, _ := os.ReadFile("/proc/self/statm")
	_, _ = fmt.Sscan(string(statm), &size, &resident, &shared)
	return shared * os.Getpagesize()
}
