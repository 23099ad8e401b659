package keyspace

import (
	"context"
	"errors"
	"time"

	"github.com/lni/dragonboat/v4"
)

// Dragonboat compacts a raft log by the number of its entries only. With values of 1 MB the log
// grew to 15 GB, so a group also compacts it by size.

const (
	maxLogBytes     = 512 << 20
	minLogBytes     = 16 << 20
	snapshotTimeout = 10 * time.Second
)

// LogBytes returns the size limit for one group's raft log on a disk of size bytes. All groups
// share a sixteenth of the disk.
func LogBytes(groups int, size uint64) uint64 {
	return min(max(size/16/uint64(groups), minLogBytes), maxLogBytes)
}

// logSize counts the bytes of applied entries. Except for dropTo, only the apply goroutine uses it.
type logSize struct {
	limit  uint64
	bytes  uint64      // applied after the entry half
	half   uint64      // raft index at which bytes last reached limit/2
	dropTo chan uint64 // raft index up to which runCompaction may delete the log
}

func newLogSize(limit uint64) logSize { return logSize{limit: limit, dropTo: make(chan uint64, 1)} }

// add counts an entry. After each half of the limit, the entries before that half may be deleted.
func (s *logSize) add(index uint64, size int) {
	if s.bytes += uint64(size); s.bytes < s.limit/2 {
		return
	}
	if s.half > 0 {
		select {
		case s.dropTo <- s.half:
		default: // a compaction is still pending; a later one will cover these entries
		}
	}
	s.half, s.bytes = index, 0
}

// runCompaction compacts the log whenever g.logSize asks for it, until ctx ends.
func (g *Group) runCompaction(ctx context.Context) {
	for {
		select {
		case index := <-g.logSize.dropTo:
			if err := g.compactLog(ctx, index); err != nil && ctx.Err() == nil {
				g.log.Debug().Err(err).Uint64("index", index).Msg("the raft log is not cut yet")
			}
		case <-ctx.Done():
			return
		}
	}
}

// compactLog takes a snapshot and deletes the log before index. The snapshot is cheap: it only
// records that the store is flushed.
func (g *Group) compactLog(ctx context.Context, index uint64) error {
	ctx, cancel := context.WithTimeout(ctx, snapshotTimeout)
	defer cancel()
	_, err := g.Host.SyncRequestSnapshot(ctx, g.Shard, dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionIndex: index})
	if errors.Is(err, dragonboat.ErrRejected) { // a snapshot at this index exists
		return nil
	}
	return err
}
