package raftgroup

import (
	"context"
	"errors"
	"time"

	"github.com/lni/dragonboat/v4"
)

// Dragonboat compacts a raft log by the number of its entries only. With large values that is
// many gigabytes, so a group also compacts it by size.

const (
	maxLogBytes     = 512 << 20
	minLogBytes     = 16 << 20
	snapshotTimeout = 10 * time.Second
	cutPoll         = 10 * time.Millisecond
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
// records that the store is flushed. The error is dragonboat.ErrRejected if no entry was applied since
// the last snapshot.
func (g *Group) compactLog(ctx context.Context, index uint64) error {
	ctx, cancel := context.WithTimeout(ctx, snapshotTimeout)
	defer cancel()
	_, err := g.Host.SyncRequestSnapshot(ctx, g.Shard, dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionIndex: index})
	return err
}

// logCut is the result of cutLog.
type logCut struct {
	first     uint64 // index of the first entry that is left
	keptBytes int64  // of the applied entries from there on
	dropped   int    // entries
}

// cutLog deletes the entries up to index limit that are followed by at least keep bytes.
func (g *Group) cutLog(ctx context.Context, limit uint64, keep int64) (logCut, error) {
	first, err := g.Host.FirstIndex(g.Shard)
	if err != nil {
		return logCut{}, err
	}
	_, applied := g.Store.Position()
	index, kept, err := g.Host.Tail(g.Shard, applied, limit, keep)
	if err != nil || index < first {
		return logCut{first: first, keptBytes: kept}, err
	}
	ctx, cancel := context.WithTimeout(ctx, snapshotTimeout)
	defer cancel()
	if err = g.compactLog(ctx, index); errors.Is(err, dragonboat.ErrRejected) {
		if err = g.appendTick(ctx); err == nil {
			err = g.compactLog(ctx, index)
		}
	}
	// Dragonboat cuts the log in its next step.
	for err == nil {
		var now uint64
		if now, err = g.Host.FirstIndex(g.Shard); now > index {
			return logCut{first: now, keptBytes: kept, dropped: int(now - first)}, nil
		}
		time.Sleep(cutPoll)
		err = errors.Join(err, ctx.Err())
	}
	return logCut{}, err
}

// appendTick adds an entry that changes no key, so that Dragonboat takes another snapshot.
func (g *Group) appendTick(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, tickTimeout)
	defer cancel()
	return g.proposer.Tick(ctx, 0)
}
