package groupset

import (
	"math"
	"runtime/debug"

	"github.com/witan-kv/witan/cluster/internal/raftlog"
)

// ampleMemory is the memory limit from which buffers have their full size. Below it they shrink in
// proportion.
const ampleMemory = 512 << 20

// scaledBytes returns the size, between least and most, of each of count buffers of one kind.
func (c *Config) scaledBytes(most, least int64, count int) int64 {
	if share := c.MemoryLimit / int64(count); c.MemoryLimit != 0 && share < ampleMemory {
		return max(most/1024*(share/(ampleMemory/1024)), least)
	}
	return most
}

// tailBytes limits the recent events that a group, or the merger, keeps in memory for watchers.
func (c *Config) tailBytes(groups int) int { return int(c.scaledBytes(8<<20, 1<<20, groups)) }

// raftQueueBytes limits raft's message queues and its log in memory. Dragonboat rejects an entry or
// a message above this limit, so the minimum is larger than the longest value.
func (c *Config) raftQueueBytes() uint64 {
	return uint64(max(c.scaledBytes(64<<20, 16<<20, 1), int64(c.MaxRequestBytes)*3/2))
}

// MaxUnappliedBytes limits the committed entries that a follower holds for a group. It leaves room for the
// uncommitted ones, because a replica that has reached raft's own limit rejects writes for a while if it becomes the leader.
func (c *Config) MaxUnappliedBytes() uint64 { return c.raftQueueBytes() / 2 }

// logMemtableBytes is the size of all memtables of the raft log.
func (c *Config) logMemtableBytes() uint64 {
	return uint64(c.scaledBytes(raftlog.MaxMemtableBytes, raftlog.MinMemtableBytes, 1))
}

// freeMemory returns unused memory to the system, if the member and Go's heap have a limit. An idle member would
// keep the garbage from the creation of a store for minutes. A process that does not limit its heap, such as one
// with many members, is spared the collection.
func (c *Config) freeMemory() {
	if c.MemoryLimit != 0 && debug.SetMemoryLimit(-1) != math.MaxInt64 {
		debug.FreeOSMemory()
	}
}
