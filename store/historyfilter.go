package store

import (
	"hash/maphash"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// historyFilter lets a scan of the history skip blocks of events that cannot match its scope, so
// that a watcher of a quiet key does not read the events of other keys. A block has fingerprints
// (32-bit hashes) of its keys.
//
// The filter is kept only in memory, about 6 bytes per event. Blocks are built as events are applied. Those of
// events from before Open or Restore are built by their first scan.
type historyFilter struct {
	slots chan struct{} // semaphore that limits concurrent scans
	seed  maphash.Seed  // random, so that clients cannot make fingerprints collide
	size  int           // events per block

	// The block of the newest events, which is not full yet. Only the apply goroutine uses it.
	open struct {
		block
		dir    string // of its database
		events int
	}

	mu     sync.Mutex
	dir    string   // directory of the database that the blocks describe
	blocks []*block // ascending and disjoint
}

func newHistoryFilter() *historyFilter {
	return &historyFilter{
		slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
		seed:  maphash.MakeSeed(),
		size:  256,
	}
}

// block summarizes the events with indexes in [from, to] in sorted lists of fingerprints.
type block struct {
	from, to uint64
	keys     []uint32 // keys that changed
	dirs     []uint32 // directories whose recursive watchers see one of the changes
	removed  []uint32 // keys that were removed
	matchAll bool     // the lists are incomplete, so the block cannot be skipped
}

// maxFilterDepth is the depth above which a key makes its block match every scope, because each
// component of a key costs a fingerprint.
const maxFilterDepth = 256

// indexRange is the range [from, to].
type indexRange struct{ from, to uint64 }

// find returns the block that contains index or, if there is none, the gap between blocks that
// contains it.
func (f *historyFilter) find(db *mvcc.DB, index uint64) (b *block, gap indexRange) {
	f.mu.Lock()
	defer f.mu.Unlock()
	gap.to = math.MaxUint64
	if f.dir != db.Guard.Dir() {
		return nil, gap
	}
	i := f.searchLocked(index)
	if i < len(f.blocks) {
		if f.blocks[i].from <= index {
			return f.blocks[i], gap
		}
		gap.to = f.blocks[i].from - 1
	}
	if i > 0 {
		gap.from = f.blocks[i-1].to + 1
	}
	return nil, gap
}

// searchLocked returns the position of the first block that ends at index or later.
func (f *historyFilter) searchLocked(index uint64) int {
	i, _ := slices.BinarySearchFunc(f.blocks, index, func(b *block, index uint64) int {
		if b.to < index {
			return -1
		}
		return 1
	})
	return i
}

// insert adds b unless a concurrent scan has added an overlapping block. It drops the blocks before
// begin, the start of the history.
func (f *historyFilter) insert(db *mvcc.DB, b *block, begin uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.dir != db.Guard.Dir() { // Restore has replaced the database
		f.dir, f.blocks = db.Guard.Dir(), nil
	}
	i := f.searchLocked(b.from)
	if i < len(f.blocks) && f.blocks[i].from <= b.to {
		return
	}
	f.blocks = slices.Insert(f.blocks, i, b)
	f.blocks = slices.Delete(f.blocks, 0, f.searchLocked(begin))
}

// record adds events that were just applied, and ignores nil. It must see every event of db from its first call on.
func (f *historyFilter) record(db *mvcc.DB, begin uint64, events ...*Event) {
	o := &f.open
	for _, e := range events {
		if e == nil {
			continue
		}
		if o.dir != db.Guard.Dir() {
			o.block, o.dir, o.events = block{from: e.Index}, db.Guard.Dir(), 0
		}
		o.add(f.seed, &eventRef{action: e.Action, refresh: e.Refresh, key: e.Node.Key})
		if o.events++; o.events >= f.size {
			full := o.block
			full.to = e.Index
			full.finish() // copies the lists
			f.insert(db, &full, begin)
			o.block, o.events = block{from: e.Index + 1, keys: o.keys[:0], dirs: o.dirs[:0], removed: o.removed[:0]}, 0
		}
	}
}

// add records the fingerprints of an event. It must agree with Scope.relevance.
func (b *block) add(seed maphash.Seed, ref *eventRef) {
	if ref.refresh || b.matchAll {
		return
	}
	if strings.Count(ref.key.path, "/") > maxFilterDepth {
		b.matchAll = true
		return
	}
	hidden := strings.LastIndex(ref.key.path, "/_") // directories up to this length do not see the key
	key := fingerprintPath(seed, ref.key, func(dir int, m uint32) {
		if dir > hidden && !slices.Contains(b.dirs[max(len(b.dirs)-8, 0):], m) { // neighbours share most of their directories
			b.dirs = append(b.dirs, m)
		}
	})
	b.keys = append(b.keys, key)
	if ref.action.Removes() {
		b.removed = append(b.removed, key)
	}
}

// finish sorts and compacts the lists for mayMatch.
func (b *block) finish() {
	for _, prints := range []*[]uint32{&b.keys, &b.dirs, &b.removed} {
		slices.Sort(*prints)
		*prints = slices.Clone(slices.Compact(*prints))
	}
}

// fingerprintPath returns the fingerprint of k. It calls each with the path length and the
// fingerprint of every ancestor, the root first. Its cost is linear in the length of k.
func fingerprintPath(seed maphash.Seed, k Key, each func(dir int, m uint32)) uint32 {
	var h maphash.Hash
	h.SetSeed(seed)
	for begin := 0; begin < len(k.path); {
		each(begin, uint32(h.Sum64()))
		end := len(k.path)
		if i := strings.IndexByte(k.path[begin+1:], '/'); i >= 0 {
			end = begin + 1 + i
		}
		_, _ = h.WriteString(k.path[begin:end])
		begin = end
	}
	return uint32(h.Sum64())
}

// scopePrints holds the fingerprints of a scope.
type scopePrints struct {
	recursive bool
	key       uint32
	above     []uint32 // the ancestors of the key, except the root
}

func (f *historyFilter) fingerprints(s Scope) scopePrints {
	m := scopePrints{recursive: s.Recursive}
	m.key = fingerprintPath(f.seed, s.Key, func(dir int, fp uint32) {
		if dir > 0 {
			m.above = append(m.above, fp)
		}
	})
	return m
}

// mayMatch reports whether the scope may include an event of the block. It has no false negatives.
// Colliding fingerprints cause one false positive in some million calls.
func (b *block) mayMatch(m *scopePrints) bool {
	if b.matchAll || has(b.keys, m.key) || m.recursive && has(b.dirs, m.key) {
		return true
	}
	return len(b.removed) > 0 && slices.ContainsFunc(m.above, func(dir uint32) bool { return has(b.removed, dir) })
}

func has(prints []uint32, m uint32) bool {
	_, found := slices.BinarySearch(prints, m)
	return found
}
