package store

import (
	"hash/maphash"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// historyFilter knows which parts of the history cannot concern a watcher, so
// that one who looks back for a quiet key does not read what happened to others.
// The first look back over a part reads it and notes whom it concerns; later ones go by that.
//
// It is kept in memory only, some 6 bytes for an event of the history that
// somebody has looked back over. A restart costs reading the keys in the history
// once more, which is done when it is first needed.
type historyFilter struct {
	slots chan struct{} // holds one for each look back at work
	seed  maphash.Seed  // clients must not be able to make marks collide
	size  int           // events of a block

	mu     sync.Mutex
	dir    string   // of the database that the blocks are of
	blocks []*block // ascending and disjoint
}

func newHistoryFilter() *historyFilter {
	return &historyFilter{
		slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
		seed:  maphash.MakeSeed(),
		size:  256,
	}
}

// block tells who may be concerned by the events with indexes in [from, to].
type block struct {
	from, to uint64
	keys     []uint32 // marks of the keys that changed, ascending
	dirs     []uint32 // marks of the directories whose recursive watchers saw it
	removed  []uint32 // marks of the keys that were removed
	matchAll bool     // nothing is known
}

// maxFilterDepth is the depth of keys from which on an event is taken to concern
// anybody: the marks of a key cost memory for each of its components.
const maxFilterDepth = 256

// find returns the block that index is in or, if there is none, the gap it is
// in: what follows the block before, up to the block after or the highest number.
func (f *historyFilter) find(db *database, index uint64) (b *block, gap span) {
	f.mu.Lock()
	defer f.mu.Unlock()
	gap.to = 1<<64 - 1
	if f.dir != db.dir {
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

// insert adds b unless somebody was faster, and drops what lies before the
// history, which begins at the given index.
func (f *historyFilter) insert(db *database, b *block, begin uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.dir != db.dir { // each Restore makes another one
		f.dir, f.blocks = db.dir, nil
	}
	i := f.searchLocked(b.from)
	if i < len(f.blocks) && f.blocks[i].from <= b.to {
		return
	}
	f.blocks = slices.Insert(f.blocks, i, b)
	f.blocks = slices.Delete(f.blocks, 0, f.searchLocked(begin))
}

// add marks whom an event concerns. See Scope.concern, which decides.
func (b *block) add(seed maphash.Seed, t *eventRef) {
	if t.refresh || b.matchAll {
		return
	}
	if strings.Count(t.key.path, "/") > maxFilterDepth {
		b.matchAll = true
		return
	}
	hidden := strings.LastIndex(t.key.path, "/_") // not seen from there, and above
	key := fingerprintPath(seed, t.key, func(dir int, m uint32) {
		if dir > hidden {
			b.dirs = append(b.dirs, m)
		}
	})
	b.keys = append(b.keys, key)
	if t.action.Removes() {
		b.removed = append(b.removed, key)
	}
}

// finish makes the block ready for concerns.
func (b *block) finish() {
	for _, marks := range []*[]uint32{&b.keys, &b.dirs, &b.removed} {
		slices.Sort(*marks)
		*marks = slices.Clone(slices.Compact(*marks))
	}
}

// fingerprintPath calls each for the directories above k, the root first, with the
// lengths of their paths, and returns the mark of k. Its cost grows with the length of k only.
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

// scopePrints are the marks that concern a scope.
type scopePrints struct {
	recursive bool
	key       uint32
	above     []uint32 // the directories above the key, but for the root
}

func (f *historyFilter) fingerprints(s Scope) scopePrints {
	m := scopePrints{recursive: s.Recursive}
	m.key = fingerprintPath(f.seed, s.Key, func(dir int, mark uint32) {
		if dir > 0 {
			m.above = append(m.above, mark)
		}
	})
	return m
}

// mayMatch reports whether an event of the block may concern who watches the
// scope. It is wrong in no more than one of some million cases, and only by a yes.
func (b *block) mayMatch(m *scopePrints) bool {
	if b.matchAll || has(b.keys, m.key) || m.recursive && has(b.dirs, m.key) {
		return true
	}
	return len(b.removed) > 0 && slices.ContainsFunc(m.above, func(dir uint32) bool { return has(b.removed, dir) })
}

func has(marks []uint32, m uint32) bool {
	_, found := slices.BinarySearch(marks, m)
	return found
}
