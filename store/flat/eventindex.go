package flat

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"strings"
	"sync"
	"weak"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// The history is ordered by revision, and a watcher asks by key. This file has two indexes that spare it the
// changes of other keys. Both are built when they are first read, so they cost writes nothing. What they
// describe never changes.

const (
	blockRevisions = 2048 // a block is this many revisions, from a multiple of it on
	coverPrefixes  = 64   // most prefixes in the cover of a block
	coverKeyBytes  = 256  // longest prefix in a cover
)

// eventIndex holds the indexes of one store.
type eventIndex struct {
	mu     sync.Mutex
	covers map[int64][]string // by a block's first revision: every key that it changes has one of these prefixes
	oldest int64              // no cover is of an earlier block

	// longMu is held while a long list is sorted. All watchers ask for a huge revision at the same moment,
	// so the list is kept only until the next garbage collection.
	longMu sync.Mutex
	long   weak.Pointer[sortedChanges]

	newest putsCache
}

// isQuiet reports whether the block that begins at first is known to have no matching event.
func (p *eventPage) isQuiet(first int64) (bool, error) {
	oldest := max(int64(p.head.Oldest), p.head.compacted())
	if p.discard || first < oldest || first+blockRevisions-1 > p.head.revision() {
		return false, nil
	}
	x := &p.store.events
	x.mu.Lock()
	cover, ok := x.covers[first]
	x.mu.Unlock()
	if !ok {
		var err error
		if cover, err = p.readCover(first); err != nil {
			return false, err
		}
		x.addCover(first, cover, oldest)
	}
	p.examined += len(cover)
	return !slices.ContainsFunc(cover, func(prefix string) bool { return p.matches(prefix, true) }), nil
}

// addCover stores a cover, and drops those of blocks before the revision oldest.
func (x *eventIndex) addCover(first int64, cover []string, oldest int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.covers == nil {
		x.covers = map[int64][]string{}
	}
	if oldest > x.oldest {
		x.oldest = oldest
		maps.DeleteFunc(x.covers, func(first int64, _ []string) bool { return first < oldest })
	}
	x.covers[first] = cover
}

// readCover computes the cover of a block. If the block is too large for that, it covers all keys.
func (p *eventPage) readCover(first int64) ([]string, error) {
	var (
		prefixes           []string
		failed             error
		revisions, changes int
	)
	add := func(_ mvccpb.Event_EventType, key string) error { //nolint:unparam // readChanges needs this signature
		if prefixes = append(prefixes, strings.Clone(key[:min(len(key), coverKeyBytes)])); len(prefixes) > 2*blockRevisions {
			prefixes = shorten(prefixes)
		}
		changes++
		return nil
	}
	err := p.History(uint64(first), uint64(first+blockRevisions-1), func(revision uint64, encoded string) bool {
		var record historyRecord
		switch record, failed = decodeHistoryRecord(revision, encoded); {
		case failed != nil:
		case record.pieces > 0:
			failed = add(0, record.list)
		default:
			failed = readChanges(record.list, add)
		}
		revisions++
		return failed == nil && changes < 8*maxExamined
	})
	if p.examined += changes; revisions < blockRevisions {
		prefixes = []string{""}
	}
	return slices.Clone(shorten(prefixes)), cmp.Or(err, failed)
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

// sortedChanges is the list of changes of one revision, in key order.
type sortedChanges struct {
	revision uint64
	changes  []placedChange
}

type placedChange struct {
	key   string
	place int32 // among the events of the revision
	kind  mvccpb.Event_EventType
}

// addLongRevision adds the matching events of a revision whose list is stored in pieces.
func (p *eventPage) addLongRevision(revision uint64, record *historyRecord) error {
	sorted, err := p.sortChanges(revision, record)
	if err != nil {
		return err
	}
	from := p.records.Start[len(recordSpace):]
	changes := sorted.changes
	changes = changes[sort.Search(len(changes), func(i int) bool { return changes[i].key >= from }):]
	changes = slices.Clone(changes[:sort.Search(len(changes), func(i int) bool { return !p.matches(changes[i].key, false) })])
	slices.SortFunc(changes, func(a, b placedChange) int { return cmp.Compare(a.place, b.place) })
	p.examined += len(changes)
	for _, c := range changes {
		if err := p.addEvent(revision, c.kind, c.key); err != nil {
			return err
		}
	}
	return nil
}

func (p *eventPage) sortChanges(revision uint64, record *historyRecord) (*sortedChanges, error) {
	x := &p.store.events
	x.longMu.Lock()
	defer x.longMu.Unlock()
	if sorted := x.long.Value(); sorted != nil && sorted.revision == revision {
		return sorted, nil
	}
	list, err := p.changes(revision, record)
	if err != nil {
		return nil, err
	}
	sorted := &sortedChanges{revision: revision}
	err = readChanges(list, func(kind mvccpb.Event_EventType, key string) error {
		sorted.changes = append(sorted.changes, placedChange{strings.Clone(key), int32(len(sorted.changes)), kind})
		return nil
	})
	if err != nil {
		return nil, err
	}
	p.examined += len(sorted.changes)
	slices.SortFunc(sorted.changes, func(a, b placedChange) int { return strings.Compare(a.key, b.key) })
	x.long = weak.Make(sorted)
	return sorted, nil
}
