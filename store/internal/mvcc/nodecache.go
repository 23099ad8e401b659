package mvcc

import (
	"encoding/binary"
	"math"
	"strings"
	"unsafe"

	"github.com/cespare/xxhash/v2"

	"github.com/witan-kv/witan/store/internal/wire"
)

// nodeCache holds the newest versions of recently read or written nodes that the range cache does
// not have. It is guarded by layers.mu.
//
// Invariant: if a key is in no memtable, its cached version is the newest one. dropImmutable and
// fillCache maintain this.
//
// Versions are appended to a ring of slabs, and reusing a slab evicts its contents. Slabs and map
// hold no pointers for the garbage collector to follow, and a version costs about 20 bytes beside
// its own. The map is keyed by a 32-bit hash; on a collision the earlier key is evicted.
type nodeCache struct {
	bytes   int64             // limit for all slabs together
	slabs   [][]byte          // slabBytes each, allocated on demand
	current int               // the slab that is being filled
	offsets map[uint32]uint32 // hash of a key → offset of its record in the ring
}

// Versions above maxCachedBytes are not cached: for them the lookup in Badger is the smaller part
// of the cost of a read.
const (
	slabBytes      = 256 << 10
	maxCachedBytes = slabBytes / 2
)

// newNodeCache returns a cache of about the given size, but of at least two slabs.
func newNodeCache(bytes int64) nodeCache {
	bytes = min(max(bytes, 2*slabBytes), math.MaxUint32)
	return nodeCache{bytes: bytes, offsets: make(map[uint32]uint32)}
}

func (c *nodeCache) get(key []byte) (Version, bool) {
	wanted := unsafe.String(unsafe.SliceData(key), len(key))
	at, ok := c.offsets[keyHash(wanted)]
	if !ok {
		return Version{}, false
	}
	record, v := readCacheRecord(c.slabs[at/slabBytes][at%slabBytes:])
	if record.key != wanted {
		return Version{}, false
	}
	v.Value = strings.Clone(v.Value) // the slab will be reused
	return v, true
}

// put caches the newest version of a key.
func (c *nodeCache) put(key string, v Version) {
	hash := keyHash(key)
	size := len(key) + len(v.Value) + cacheOverhead
	if size > maxCachedBytes {
		delete(c.offsets, hash) // a cached version would now be stale
		return
	}
	slab := c.slabFor(size)
	c.offsets[hash] = uint32(c.current*slabBytes + len(*slab))
	*slab = appendCacheRecord(*slab, key, v)
}

// remove forgets a key whose cached version would be stale.
func (c *nodeCache) remove(key string) {
	if len(c.offsets) > 0 {
		delete(c.offsets, keyHash(key))
	}
}

// slabFor makes the current slab one with size free bytes, and returns it.
func (c *nodeCache) slabFor(size int) *[]byte {
	if len(c.slabs) > 0 && len(c.slabs[c.current])+size > slabBytes {
		if c.current++; int64(c.current) == c.bytes/slabBytes {
			c.current = 0
		}
	}
	if c.current == len(c.slabs) {
		c.slabs = append(c.slabs, make([]byte, 0, slabBytes))
	}
	slab := &c.slabs[c.current]
	if len(*slab)+size > slabBytes {
		c.evict(c.current)
	}
	return slab
}

// evict empties a slab.
func (c *nodeCache) evict(slab int) {
	content := c.slabs[slab]
	for at := 0; at < len(content); {
		record, _ := readCacheRecord(content[at:])
		hash := keyHash(record.key)
		if c.offsets[hash] == uint32(slab*slabBytes+at) {
			delete(c.offsets, hash)
		}
		at += record.size
	}
	c.slabs[slab] = content[:0]
}

func keyHash(key string) uint32 { return uint32(xxhash.Sum64String(key)) }

// cacheOverhead is the largest size of a record beside its key and value.
const cacheOverhead = 3 * binary.MaxVarintLen64

// cacheRecord describes an encoded version in a slab.
type cacheRecord struct {
	key  string // shares the slab's memory
	size int
}

func appendCacheRecord(b []byte, key string, v Version) []byte {
	index := v.Index << 1
	if v.Tombstone {
		index |= 1
	}
	b = wire.AppendText(b, key)
	b = binary.AppendUvarint(b, index)
	return wire.AppendText(b, v.Value)
}

// readCacheRecord is the inverse of appendCacheRecord. The value shares the slab's memory.
func readCacheRecord(b []byte) (cacheRecord, Version) {
	in := wire.NewReader(unsafe.String(unsafe.SliceData(b), len(b)))
	key, index, value := in.Text(), in.Uvarint(), in.Text()
	return cacheRecord{key, len(b) - len(in.Rest())}, Version{Index: index >> 1, Tombstone: index&1 == 1, Value: value}
}
