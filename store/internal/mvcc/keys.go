package mvcc

import (
	"encoding/binary"

	"github.com/witan-kv/witan/store/internal/wire"
)

// The first byte of a key selects its key space:
//
//	'n' …                → the writer's keys, which can be read at any index of the history
//	't' …                → the writer's keys that are read only at the frontier, such as timers
//	'h' index (8 bytes)  → the history segment that ends at this index
//	'j' number (8 bytes) → a part of the journal
//	'k' number (1 byte)  → reserved for package badgerguard
//	'm'                  → the checkpoint
//
// An export has no old versions of SpaceCurrent, and the node cache holds only SpaceVersioned. The
// index is big-endian, so keys sort as the numbers do.
const (
	SpaceVersioned = 'n'
	SpaceCurrent   = 't'
	SpaceHistory   = 'h'
	spaceJournal   = 'j'
	checkpointKey  = "m"
)

// The key ranges [start, end) of the writer's two key spaces.
const (
	VersionedStart = string(SpaceVersioned)
	VersionedEnd   = string(SpaceVersioned + 1)
	CurrentStart   = string(SpaceCurrent)
	CurrentEnd     = string(SpaceCurrent + 1)
)

// ShortKeyBytes is the size of a stack buffer that fits most keys.
const ShortKeyBytes = 128

// HistoryKey returns the key under which an event is published and exported. On disk it is the key
// of the segment that ends with that event.
func HistoryKey(index uint64) string {
	b := make([]byte, 0, 9)
	b = append(b, SpaceHistory)
	return string(binary.BigEndian.AppendUint64(b, index))
}

// ParseHistoryKey is the inverse of HistoryKey.
func ParseHistoryKey(key string) (index uint64, ok bool) {
	if len(key) != 9 || key[0] != SpaceHistory {
		return 0, false
	}
	return wire.BigEndian(key[1:]), true
}
