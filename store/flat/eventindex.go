package flat

import (
	"slices"
	"sort"
	"strings"
	"sync"
	"weak"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/keyrange"
)

// The history is ordered by revision, and a watcher asks by key. The indexes of this file spare it the changes
// of other keys. They are built when a watcher has met such changes, so they cost writes nothing. What they
// describe never changes.

const (
	coverPrefixes = 64  // most prefixes in the cover of a block
	coverKeyBytes = 256 // longest prefix in a cover
	changeBytes   = 40  // of an indexedChange and its place in byKey, beside the key
)

// eventIndex holds the indexes of one store.
//
// Watchers need the same changes at the same moment: all resume after a restart, or ask for a huge revision. So
// sorted changes are kept only until a garbage collection finds them unused.
type eventIndex struct {
	// sorting is held while changes are read and sorted, and guards long. It is taken before mu.
	sorting sync.Mutex
	long    weak.Pointer[sortedChanges]

	mu     sync.Mutex
	blocks []block // ascending and disjoint

	newest putsCache
}

// block describes the revisions from first to last. It does not cross a multiple of limits.block.
type block struct {
	first, last int64
	open        bool     // it was cut short by the present revision
	cover       []string // every key that it changes has one of these prefixes
	changes     weak.Pointer[blockChanges]
}

// blockChanges is the changes of a block.
type blockChanges struct {
	list  []indexedChange // in the order of the events
	byKey []int32         // positions in list, in key order, without long
	long  []int32         // positions in list that stand for a whole revision; see historyRecord
}

type indexedChange struct {
	stored   string // the key of its record; of a long list, the prefix of those
	revision int64
	kind     mvccpb.Event_EventType
	long     bool
}

func (c *indexedChange) key() string { return c.stored[len(recordSpace):] }

// search returns the position of the first block that ends at or after a revision. The caller holds mu.
func (x *eventIndex) search(revision int64) int {
	return sort.Search(len(x.blocks), func(i int) bool { return x.blocks[i].last >= revision })
}

// find returns the block of a revision. If there is none, it returns the one before, or an empty one.
func (x *eventIndex) find(revision int64) (_ block, found bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	switch i := x.search(revision); {
	case i < len(x.blocks) && x.blocks[i].first <= revision:
		return x.blocks[i], true
	case i > 0:
		return x.blocks[i-1], false
	}
	return block{}, false
}

// insert replaces the blocks that b overlaps, and drops those before the revision oldest.
func (x *eventIndex) insert(b block, oldest int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	end := sort.Search(len(x.blocks), func(i int) bool { return x.blocks[i].first > b.last })
	x.blocks = slices.Replace(x.blocks, x.search(b.first), end, b)
	x.blocks = slices.Delete(x.blocks, 0, x.search(oldest))
}

// sortBlock returns the block of a revision, with its changes. If blocks before that are missing too, it may
// return one of those.
func (p *eventPage) sortBlock(revision int64) (block, *blockChanges, error) {
	x, width, oldest := &p.store.events, p.store.limits.block, int64(p.head.Oldest)
	x.sorting.Lock()
	defer x.sorting.Unlock()
	b, found := x.find(revision)
	if changes := b.changes.Value(); found && changes != nil {
		return b, changes, nil
	}
	if !found && !b.open {
		b.first = b.last + 1
	}
	aligned := revision - revision%width
	b = block{first: max(b.first, aligned, oldest)}
	changes, err := p.readBlock(&b, min(aligned+width-1, p.head.revision()))
	if err != nil {
		return block{}, nil, err
	}
	p.examined += len(changes.list)
	changes.sort()
	b.cover, b.changes = changes.cover(), weak.Make(changes)
	x.insert(b, oldest)
	return b, changes, nil
}

// readBlock reads the changes from b.first up to last, or fewer if they are large, and sets the end of b.
func (p *eventPage) readBlock(b *block, last int64) (*blockChanges, error) {
	c, room := &blockChanges{list: make([]indexedChange, 0, last-b.first+1)}, p.store.limits.blockBytes
	next, err := p.eachRevision(b.first, last, func(revision int64, record *historyRecord) (more bool, err error) {
		add := func(kind mvccpb.Event_EventType, key string) error {
			c.list = append(c.list, indexedChange{recordSpace + key, revision, kind, record.pieces > 0})
			room -= len(key) + changeBytes
			return nil
		}
		if record.pieces > 0 {
			err = add(0, record.list)
		} else {
			err = readChanges(record.list, add)
		}
		return room > 0, err
	})
	b.last, b.open = next-1, next > p.head.revision() && room > 0
	return c, err
}

func (c *blockChanges) sort() {
	c.byKey = make([]int32, 0, len(c.list))
	for i := range c.list {
		if c.list[i].long {
			c.long = append(c.long, int32(i))
		} else {
			c.byKey = append(c.byKey, int32(i))
		}
	}
	slices.SortFunc(c.byKey, func(a, b int32) int { return strings.Compare(c.list[a].stored, c.list[b].stored) })
}

func (c *blockChanges) cover() []string {
	prefixes := make([]string, 0, len(c.list))
	for _, i := range slices.Concat(c.byKey, c.long) {
		key := c.list[i].key()
		prefixes = append(prefixes, key[:min(len(key), coverKeyBytes)])
	}
	cover := slices.Clone(shorten(prefixes))
	for i := range cover {
		cover[i] = strings.Clone(cover[i])
	}
	return cover
}

// matching appends to an empty slice, ascending, the positions of the changes of some records and of all long
// lists, in the revisions from first to last.
func (c *blockChanges) matching(positions []int32, records keyrange.Range, first, last int64) []int32 {
	search := func(stored string) int {
		return sort.Search(len(c.byKey), func(i int) bool { return c.list[c.byKey[i]].stored >= stored })
	}
	from := search(records.Start)
	for _, part := range [...][]int32{c.byKey[from:max(from, search(records.End))], c.long} {
		for _, i := range part {
			if revision := c.list[i].revision; revision >= first && revision <= last {
				positions = append(positions, i)
			}
		}
	}
	slices.Sort(positions)
	return positions
}

// shorten returns at most coverPrefixes prefixes that cover the given ones, in their array. It replaces
// the neighbours that are most alike by what they have in common.
func shorten(prefixes []string) []string {
	slices.Sort(prefixes)
	if prefixes = slices.Compact(prefixes); len(prefixes) <= coverPrefixes {
		return prefixes
	}
	shared := make([]int, len(prefixes)-1) // by a prefix and the next
	for i := range shared {
		a, b := prefixes[i], prefixes[i+1]
		for shared[i] < len(a) && a[shared[i]] == b[shared[i]] { // b is above a, so it is no prefix of a
			shared[i]++
		}
	}
	alike := slices.Sorted(slices.Values(shared))[coverPrefixes-1]
	kept := prefixes[:1]
	for i, n := range shared {
		if last := &kept[len(kept)-1]; n >= alike {
			*last = (*last)[:min(len(*last), n)]
		} else {
			kept = append(kept, prefixes[i+1])
		}
	}
	return kept
}
