package mvcc

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/tidwall/btree"
)

// Version is the value of a key from one index on.
type Version struct {
	Index     uint64
	Value     string
	Tombstone bool // the key was deleted; Value is empty
}

// Mutation is one version of one key.
type Mutation struct {
	Key string
	Version
}

// chain holds a memtable's versions of one key, oldest first.
type chain struct {
	key      string
	versions []Version
	first    [1]Version // initial storage of versions: most keys change once per flush
	inRange  bool       // the range cache took the newest version
}

func (c *chain) newest() Version { return c.versions[len(c.versions)-1] }

// at returns the newest version that is not newer than index.
func (c *chain) at(index uint64) (Version, bool) {
	if v := c.newest(); v.Index <= index {
		return v, true
	}
	i := sort.Search(len(c.versions), func(i int) bool { return c.versions[i].Index > index })
	if i == 0 {
		return Version{}, false
	}
	return c.versions[i-1], true
}

// Memtable holds versions in memory, indexed for lookups and for scans. It only grows, and is
// dropped as a whole. Add must not run concurrently with any other method.
type Memtable struct {
	chains map[string]*chain
	added  []*chain // the same, in the order of their first versions
	events []event  // ascending; append-only, so readers may keep subslices
	purges []purge  // ascending by index
	size   int      // bytes of the versions since the last event
	bytes  int64
	next   *Memtable // the engine's next memtable; guarded by layers.mu

	journal JournalWrite // flushed with this memtable; only the flusher uses it

	// The chains are sorted only when a scan needs it, because the range cache serves most scans.
	orderMu sync.Mutex
	order   any // a *btree.BTreeG[*chain], out of the compiler's reach; see Versions
	sorted  int // this many of added are in order
}

// NewMemtable returns an empty memtable.
func NewMemtable() *Memtable { return newMemtable(0) }

// newMemtable returns an empty memtable with room for so many keys.
func newMemtable(keys int) *Memtable {
	return &Memtable{
		chains: make(map[string]*chain, keys),
		added:  make([]*chain, 0, keys),
		order: btree.NewBTreeGOptions(func(a, b *chain) bool { return a.key < b.key },
			btree.Options{NoLocks: true}),
	}
}

// Approximate bytes of memory beside keys and values: for the first version of a key, and for each
// further version or event.
const (
	keyOverhead     = 160
	versionOverhead = 48
)

// Add adds a version, which must be newer than the other versions of its key. A mutation with a
// [HistoryKey] adds an event, and must follow the versions that the event made.
func (t *Memtable) Add(m Mutation) { t.add(m) }

// add is Add. It returns the chain of the version, or nil for an event.
func (t *Memtable) add(m Mutation) *chain {
	t.size += len(m.Key) + len(m.Value)
	t.bytes += int64(len(m.Value)) + versionOverhead
	if m.Key[0] == SpaceHistory {
		t.events = append(t.events, event{index: m.Index, value: m.Value, size: t.size})
		t.size = 0
		return nil
	}
	c := t.chains[m.Key]
	if c == nil {
		c = &chain{key: m.Key}
		c.versions = c.first[:0]
		if tombstone, ok := t.purged(m.Key); ok {
			c.versions = append(c.versions, tombstone)
		}
		t.chains[m.Key] = c
		t.added = append(t.added, c)
		t.bytes += int64(len(m.Key)) + keyOverhead - versionOverhead
	}
	c.versions = append(c.versions, m.Version)
	return c
}

// sortedChains returns all chains, sorted by key. As a method it would bring the tree's type back into reach.
func sortedChains(t *Memtable) *btree.BTreeG[*chain] {
	order := t.order.(*btree.BTreeG[*chain])
	t.orderMu.Lock()
	defer t.orderMu.Unlock()
	for _, c := range t.added[t.sorted:] {
		order.Set(c)
	}
	t.sorted = len(t.added)
	return order
}

// Newest returns the newest version of key, which may be a tombstone.
func (t *Memtable) Newest(key string) (Version, bool) {
	c := t.chains[key]
	if c == nil {
		return t.purged(key)
	}
	return c.newest(), true
}

// Range returns the newest version of each key in [from, to), in key order, including tombstones.
func (t *Memtable) Range(from, to string) []Mutation {
	all, _ := t.collect(from, to, math.MaxUint64, math.MaxInt)
	return all
}

// eventsFrom returns the events from the given index on.
func (t *Memtable) eventsFrom(index uint64) []event {
	i, _ := slices.BinarySearchFunc(t.events, index, func(p event, index uint64) int { return cmp.Compare(p.index, index) })
	return t.events[i:]
}

// collect returns the versions at index of at most limit keys in [from, to), in key order,
// including tombstones. If more is true, the result is complete only up to its last key.
func (t *Memtable) collect(from, to string, index uint64, limit int) (out []Mutation, more bool) {
	out, more = t.collectChains(from, to, index, limit)
	return t.withPurges(out, more, from, to, index, limit)
}

// collectChains is collect without the purges.
func (t *Memtable) collectChains(from, to string, index uint64, limit int) (out []Mutation, more bool) {
	if len(t.chains) == 0 {
		return out, false
	}
	sortedChains(t).Ascend(&chain{key: from}, func(c *chain) bool {
		if c.key >= to {
			return false
		}
		v, ok := c.at(index)
		if !ok {
			return true
		}
		if limit == 0 {
			more = true
			return false
		}
		limit--
		out = append(out, Mutation{c.key, v})
		return true
	})
	return out, more
}
