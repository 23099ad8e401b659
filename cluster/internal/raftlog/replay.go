package raftlog

import (
	"sync"

	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"
)

const (
	// applyBytes is the maxSize with which Dragonboat reads entries to apply them. It reads entries for a follower
	// with maxEntrySize.
	applyBytes = 64 << 20
	// replayBytes limits how much data of skipped entries is in memory at once.
	replayBytes = 1 << 20
)

// replayLog is a log store that drops the data of the entries which a starting replica is going to skip.
//
// Dragonboat queues all committed entries after the last snapshot, up to 64 times applyBytes, and only then skips the
// entries that the store already has. So a restart would hold the whole log in memory.
//
// Invariant: no entry without its data reaches a follower. Only reads with applyBytes are changed, and only until they
// reach an entry that was committed before the start. A replica does not campaign before it has applied that entry.
type replayLog struct {
	raftio.ILogDB
	replays sync.Map // from shard to replay
}

// replay describes the entries that a starting replica skips.
type replay struct {
	last    uint64 // committed, and in the store
	skipped func(index uint64, size int)
}

// IterateEntries implements raftio.ILogDB. The size that it returns includes the dropped data.
func (l *replayLog) IterateEntries(entries []raftpb.Entry, size, shard, replica, low, high, maxSize uint64) (_ []raftpb.Entry, _ uint64, err error) {
	found, ok := l.replays.Load(shard)
	if !ok || maxSize != applyBytes {
		return l.ILogDB.IterateEntries(entries, size, shard, replica, low, high, maxSize)
	}
	r := found.(replay)
	for low < high && size <= maxSize {
		first := len(entries)
		if entries, size, err = l.ILogDB.IterateEntries(entries, size, shard, replica, low, high, min(size+replayBytes, maxSize)); err != nil {
			return nil, 0, err
		}
		if len(entries) == first { // Dragonboat reports the gap
			break
		}
		for i := first; i < len(entries); i++ {
			if e := &entries[i]; e.Index <= r.last && e.IsUpdateEntry() {
				r.skipped(e.Index, len(payload(e)))
				e.Cmd = nil
			}
		}
		low += uint64(len(entries) - first)
	}
	if low > r.last {
		l.replays.Delete(shard)
	}
	return entries, size, nil
}
