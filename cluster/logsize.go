package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/lni/dragonboat/v4"
)

// Dragonboat drops the beginning of a raft log after so many entries, however large they are: with values of 1 MB the log came to 15 GB.
// So it is also told to after so many bytes.

const (
	mostLogBytes  = 512 << 20
	leastLogBytes = 16 << 20
	snapshotWait  = 10 * time.Second
)

// logBytes returns how large the raft log of a group may become on a disk of a size: a sixteenth for all groups.
func logBytes(groups int, size uint64) uint64 {
	return min(max(size/16/uint64(groups), leastLogBytes), mostLogBytes)
}

// logSize counts the bytes of the entries that a replica applies. Only its apply goroutine uses it, but for dropTo.
type logSize struct {
	limit  uint64
	bytes  uint64      // since half
	half   uint64      // the entry at which half of the limit was reached last
	dropTo chan uint64 // the entry up to which the log may go
}

func newLogSize(limit uint64) logSize { return logSize{limit: limit, dropTo: make(chan uint64, 1)} }

// add counts an entry. Whenever half of the limit has come, what was there before that half may go.
func (s *logSize) add(index uint64, size int) {
	if s.bytes += uint64(size); s.bytes < s.limit/2 {
		return
	}
	if s.half > 0 {
		select {
		case s.dropTo <- s.half:
		default: // the time before is not done yet; the next one does it
		}
	}
	s.half, s.bytes = index, 0
}

// runLogSize drops the beginning of a group's log when it is too large.
func (n *Node) runLogSize(ctx context.Context, g *group) {
	for {
		select {
		case index := <-g.logged.dropTo:
			if err := n.dropLog(ctx, g, index); err != nil && ctx.Err() == nil {
				g.log.Debug().Err(err).Uint64("index", index).Msg("the raft log is not cut yet")
			}
		case <-ctx.Done():
			return
		}
	}
}

// dropLog takes a snapshot, which for a key group is no more than a note that its store is on the disk, and drops the log before an entry.
func (n *Node) dropLog(ctx context.Context, g *group, index uint64) error {
	ctx, cancel := context.WithTimeout(ctx, snapshotWait)
	defer cancel()
	_, err := n.nh.SyncRequestSnapshot(ctx, g.Shard, dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionIndex: index})
	if errors.Is(err, dragonboat.ErrRejected) { // there is one at that place already
		return nil
	}
	return err
}
