package mvcc

import (
	"cmp"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// Memory is the approximate number of bytes available to one store. 0 means no limit.
type Memory int64

// ampleMemory is the amount from which all buffers have their full size.
const ampleMemory = 512 << 20

// scale returns the size of a buffer: full with ample memory, otherwise proportionally less, but
// not below least.
func (m Memory) scale(full, least int64) int64 {
	share := int64(min(cmp.Or(m, ampleMemory), ampleMemory))
	return max(full/1024*(share/(ampleMemory/1024)), least)
}

// scarce reports whether idle buffers should be freed instead of kept for reuse.
func (m Memory) scarce() bool { return m != 0 && m < ampleMemory }

// maxBacklog returns the size of the memtables above which the writer is blocked.
func (m Memory) maxBacklog() int64 { return m.scale(16<<20, 2<<20) }

// badgerOptions returns Badger's options, with synchronous writes and scaled buffers.
func (m Memory) badgerOptions(dir string) badger.Options {
	full := badgerguard.BadgerOptions(dir)
	return full.
		WithSyncWrites(true).
		WithMemTableSize(m.scale(full.MemTableSize, 1<<20)).
		WithValueThreshold(badgerguard.ValueThreshold).
		WithBlockCacheSize(m.scale(full.BlockCacheSize, 1<<20)).
		WithBaseTableSize(m.scale(full.BaseTableSize, 256<<10))
}
