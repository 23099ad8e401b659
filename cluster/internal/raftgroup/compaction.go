package raftgroup

import (
	"cmp"
	"context"
	"errors"
	"sort"
	"sync"
	"time"

	"github.com/lni/dragonboat/v4"

	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

// Dragonboat would compact a raft log by the number of its entries only, which can be many gigabytes, and without
// regard to the followers. So a group decides by itself: by number and by size, as far as no follower needs the entries.

const (
	// maxLogBytes of entries take at most the 512 MiB of disk that docs/limits.md states. Pebble copies the entries that
	// a cut keeps before it deletes the old tables, and has its write-ahead logs besides.
	maxLogBytes     = 224 << 20
	minLogBytes     = 16 << 20
	snapshotTimeout = 10 * time.Second
	cutPoll         = 10 * time.Millisecond

	maxKeptEntries = 5_000   // after a cut by number, for a follower that restarts
	markBytes      = 1 << 20 // precision of LogBytesAfter
	heldPoll       = time.Second
)

// LogBytes returns the limit for the entries in one group's raft log on a disk of size bytes. All groups
// share a sixteenth of the disk.
func LogBytes(groups int, size uint64) uint64 {
	return min(max(size/16/uint64(groups), minLogBytes), maxLogBytes)
}

// logSize counts the applied entries and their bytes, and says when the log is due to be cut. After a restart
// it begins with the entries that are still in the log.
type logSize struct {
	limit uint64 // bytes
	count uint64 // entries between two cuts; 0 means no limit
	start uint64 // raft index of the store when it was opened
	due   wakeup.Signal

	mu      sync.Mutex
	last    logMark   // the latest entry
	half    logMark   // the entry that completed the latest half of the limit
	marks   []logMark // ascending, at least markBytes apart
	entries int64     // all that this process has counted
	dropTo  uint64    // raft index up to which the limits let the log be deleted
}

// logMark is an entry, with the bytes that this process has counted up to it.
type logMark struct{ index, bytes uint64 }

func newLogSize(limit, count, applied uint64) *logSize {
	return &logSize{limit: limit, count: count, start: applied, due: wakeup.New(), marks: []logMark{{}}}
}

// add counts an entry once. After each half of the limit, the entries before that half may be deleted. After each
// multiple of count, all but the latest may. Multiples make that independent of restarts.
func (s *logSize) add(index uint64, size int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if index <= s.last.index {
		return
	}
	var dropTo uint64
	if s.count > 0 && index/s.count > max(s.last.index, s.start)/s.count {
		dropTo = index - max(min(s.count/2, maxKeptEntries), 1)
	}
	s.last = logMark{index, s.last.bytes + uint64(size)}
	s.entries++
	if s.last.bytes-s.marks[len(s.marks)-1].bytes >= markBytes {
		s.marks = append(s.marks, s.last)
	}
	if s.last.bytes-s.half.bytes >= s.limit/2 {
		dropTo, s.half = max(dropTo, s.half.index), s.last
	}
	if dropTo > s.dropTo {
		s.dropTo = dropTo
		s.due.Wake()
	}
}

// target returns dropTo, and forgets the marks before the index up to which the log has been cut.
func (s *logSize) target(cut uint64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.marks = s.marksFromLocked(cut)
	return s.dropTo
}

// marksFromLocked returns the marks from the last at or before index on, or all if there is no such mark.
func (s *logSize) marksFromLocked(index uint64) []logMark {
	after := sort.Search(len(s.marks), func(i int) bool { return s.marks[i].index > index })
	return s.marks[max(after-1, 0):]
}

// CountSkipped counts an entry of the log that was applied before this start. See raftlog.Host.StartGroup.
func (g *Group) CountSkipped(index uint64, size int) { g.logSize.add(index, size) }

// LogBytesAfter returns the approximate size of the applied entries after index.
func (g *Group) LogBytesAfter(index uint64) int64 {
	s := g.logSize
	s.mu.Lock()
	defer s.mu.Unlock()
	return int64(s.last.bytes - s.marksFromLocked(index)[0].bytes)
}

// WrittenBytes returns a number that grows with each applied entry, by about its size on disk.
func (g *Group) WrittenBytes() int64 {
	const overhead = 64
	s := g.logSize
	s.mu.Lock()
	defer s.mu.Unlock()
	return int64(s.last.bytes) + s.entries*overhead
}

// runCompaction compacts the log whenever g.logSize asks for it, until ctx ends. The entries that a follower needs
// wait until it needs none of them, or for the next time: each compaction flushes the store.
func (g *Group) runCompaction(ctx context.Context) {
	var cut uint64
	var retry <-chan time.Time
	for {
		due := false
		select {
		case <-g.logSize.due:
			due = true
		case <-retry:
		case <-ctx.Done():
			return
		}
		target := g.logSize.target(cut)
		index := g.droppableUpTo(target)
		if retry = nil; index < target {
			retry = beat.Next(heldPoll)
		}
		if index <= cut || index < target && !due {
			continue
		}
		if err := g.compactLog(ctx, index); err == nil {
			cut = index
		} else if ctx.Err() == nil {
			retry = beat.Next(heldPoll)
			g.log.Debug().Err(err).Uint64("index", index).Msg("the raft log is not cut yet")
		}
	}
}

// preparedSnapshot is a snapshot for a follower. A small snapshot waits in Dragonboat's buffers for up to connectTime,
// and its receiver becomes known only then.
type preparedSnapshot struct {
	index uint64
	at    time.Time
}

const connectTime = 10 * time.Second

// droppableUpTo returns the highest index up to limit that no follower needs. limit must have been applied before
// the call, so that a snapshot which begins later includes it.
func (g *Group) droppableUpTo(limit uint64) uint64 {
	if p := g.prepared.Load(); p != nil && time.Since(p.at) < connectTime {
		limit = min(limit, p.index)
	}
	switch {
	case g.streaming.Load(): // its receiver may be unknown yet, and Dragonboat would defer the compaction anyway
		return 0
	case g.droppableLog == nil:
		return limit
	}
	return g.droppableLog(limit)
}

// compactLog takes a snapshot and deletes the log before index, or all of it for 0. The snapshot is cheap: it only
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

// EmptyLog deletes the entries up to a committed index as soon as they are applied. It needs no other member.
func (g *Group) EmptyLog(ctx context.Context, index uint64) error {
	for {
		if first, err := g.Host.FirstIndex(g.Shard); first > index || err != nil || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		time.Sleep(g.Tick)
		_ = g.compactLog(ctx, 0) // as far as Dragonboat has come
	}
}

// appendTick adds an entry that changes no key, so that Dragonboat takes another snapshot.
func (g *Group) appendTick(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, tickTimeout)
	defer cancel()
	return g.proposer.Tick(ctx, 0)
}
