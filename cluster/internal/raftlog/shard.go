package raftlog

import "strconv"

// Shard ids are Dragonboat's names for groups. They are stored on disk.
const (
	MetaShard     = 1
	FirstKeyShard = 2
)

// KeyShard returns the shard id of a key group.
func KeyShard(group int) uint64 { return FirstKeyShard + uint64(group) }

// GroupName returns the name of a shard in messages: "meta", or the number of a key group.
func GroupName(shard uint64) string {
	if shard == MetaShard {
		return "meta"
	}
	return strconv.FormatUint(shard-FirstKeyShard, 10)
}
