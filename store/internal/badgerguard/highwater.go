package badgerguard

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/storefiles"
)

const (
	highWaterFile = storefiles.HighWater
	highWaterSize = storefiles.HighWaterSize
)

// progress says how far the two logs of a database have grown.
type progress struct {
	commit uint64 // version of the newest Commit in the memtable log
	table  uint64 // highest table number in the manifest
}

// highWater remembers the progress of a database in a separate file. Badger cannot distinguish a
// log that has lost its end from a log whose last write was interrupted by a crash.
//
// Progress is recorded after it is on disk, and the file is synced only for new tables. After
// kill -9 the mark is exact, except for the tables of the last PollInterval. After a power cut it
// may be too low. It is never too high.
type highWater struct {
	mu       sync.Mutex
	file     *durable.HighWater
	recorded progress
}

// openHighWater opens or creates the mark of the database in dir. A damaged mark reads as zero.
func openHighWater(dir string) (*highWater, error) {
	file, err := durable.OpenHighWater(filepath.Join(dir, highWaterFile), highWaterSize)
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	mark, err := file.Recorded(0, 2)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("store: %w", err), file.Close())
	}
	return &highWater{file: file, recorded: progress{commit: mark[0], table: mark[1]}}, nil
}

// recordProgress raises the high-water mark to at least p.
func (d *DB) recordProgress(p progress) { d.failure.set(d.highWater.raise(p)) }

// raise records the maximum of p and the current mark. It ignores a failed write, which only
// leaves the mark too low. It returns a failed fsync, which means that the disk is failing.
func (h *highWater) raise(p progress) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	p = progress{commit: max(p.commit, h.recorded.commit), table: max(p.table, h.recorded.table)}
	if p == h.recorded || h.file.Record(0, p.commit, p.table) != nil {
		return nil
	}
	if p.table > h.recorded.table {
		if err := h.file.Sync(); err != nil {
			return fmt.Errorf("store: %w", err)
		}
	}
	h.recorded = p
	return nil
}

// verify returns ErrDamaged if found is behind the mark.
func (h *highWater) verify(found progress) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch want := h.recorded; {
	case found.commit < want.commit:
		return fmt.Errorf("its log ends at commit %d, but had reached %d: %w", found.commit, want.commit, ErrDamaged)
	case found.table < want.table:
		return fmt.Errorf("its MANIFEST ends at table %d, but had reached %d: %w", found.table, want.table, ErrDamaged)
	}
	return nil
}

func (h *highWater) close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.file.Close()
}
