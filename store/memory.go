package store

import (
	"cmp"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// amplyBytes is the memory from which on a store takes no more than it is given. With
// less all that it keeps in memory is smaller, in proportion.
const amplyBytes = 512 << 20

// part returns most, which is what something takes in a store with ample memory, or less in
// proportion where there is less, but never less than least.
func (o *Options) part(most, least int64) int64 {
	share := min(cmp.Or(o.MemoryBytes, amplyBytes), amplyBytes)
	return max(most/1024*(share/(amplyBytes/1024)), least)
}

// badgerOptions returns how Badger is opened with the memory that there is.
func (o *Options) badgerOptions(dir string) badger.Options {
	full := badgerguard.BadgerOptions(dir)
	memtable := o.part(full.MemTableSize, 1<<20)
	// What is in a memtable has to fit into a batch together with the longest key, and Badger allows a
	// batch 15 % of a memtable. A longer value goes into the value log.
	const longestKey = 96 << 10
	return full.
		WithMemTableSize(memtable).
		WithValueThreshold(min(full.ValueThreshold, memtable*15/100-longestKey)).
		WithBlockCacheSize(o.part(full.BlockCacheSize, 1<<20)).
		WithIndexCacheSize(o.part(full.IndexCacheSize, 1<<20)).
		WithBaseTableSize(o.part(full.BaseTableSize, 256<<10))
}

// scarce reports whether memory is to be given back that could save some work later.
func (o *Options) scarce() bool { return o.MemoryBytes != 0 && o.MemoryBytes < amplyBytes }
