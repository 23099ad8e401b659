package store

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Removing a directory is one event and takes effect at once. But writing a million tombstones
// would block the group's other writes for seconds. So a large directory is removed lazily: only
// its own key gets a tombstone, and the head records a removal, which works like a range tombstone.
// It masks all older versions below the directory. The sweeper deletes them later (sweep.go).
//
// Readers cannot observe the sweeper's progress. So each replica sweeps at its own pace, and
// sweeping is part of neither the log nor the running hash.

// removal records a directory that was removed lazily.
//
// Invariant: a version below dir that is older than index is invisible at index and later.
type removal struct {
	dir   Key
	index uint64 // of the event
	next  string // database key at which the sweeper continues; "" when it has finished
	swept uint64 // the frontier when the sweeper finished; 0 until then
}

// removals is a list ordered by index. It is immutable, so that copies of a head can share it. The
// empty list is nil.
type removals struct{ list []removal }

// with returns a copy with m appended.
func (r *removals) with(m removal) *removals {
	if r == nil {
		return &removals{list: []removal{m}}
	}
	return &removals{list: append(slices.Clone(r.list), m)}
}

// replace returns a copy in which m replaces the removal with the same index.
func (r *removals) replace(m removal) *removals {
	list := slices.Clone(r.list)
	for i := range list {
		if list[i].index == m.index {
			list[i] = m
		}
	}
	return &removals{list: list}
}

// unswept returns the oldest removal that the sweeper has not finished.
func (r *removals) unswept() (removal, bool) {
	if r != nil {
		for _, m := range r.list {
			if m.swept == 0 {
				return m, true
			}
		}
	}
	return removal{}, false
}

// needed returns the list without the removals that were swept before base, the lowest readable
// index. The comparison is strict, because a tombstone at index swept may share a pack with a newer
// version.
func (r *removals) needed(base uint64) *removals {
	if r == nil {
		return nil
	}
	obsolete := func(m removal) bool { return m.swept != 0 && m.swept < base }
	if !slices.ContainsFunc(r.list, obsolete) {
		return r
	}
	if list := slices.DeleteFunc(slices.Clone(r.list), obsolete); len(list) > 0 {
		return &removals{list: list}
	}
	return nil
}

// last returns the last removal, up to index at, of parent or one of its ancestors, or nil. Older
// versions in parent are masked.
func (r *removals) last(parent string, at uint64) *removal {
	if r == nil {
		return nil
	}
	for i := range slices.Backward(r.list) {
		if m := &r.list[i]; m.index <= at && m.dir.Contains(Key{path: parent}) {
			return m
		}
	}
	return nil
}

// scanHint returns the index below which a scan of parent may skip all versions, or 0 if there are
// none to skip. That includes a finished sweep, because only a scan without the hint fills the range cache.
func (r *removals) scanHint(parent string, at uint64) uint64 {
	if m := r.last(parent, at); m != nil && (m.swept == 0 || m.swept > at) {
		return m.index
	}
	return 0
}

// masks reports whether the version of key with the given index is masked at index at.
func (r *removals) masks(key string, index, at uint64) bool {
	if index >= r.newest() {
		return false
	}
	m := r.last(treekey.ParentPath(key), at)
	return m != nil && index < m.index
}

// newest returns the index of the last removal. r must not be nil.
func (r *removals) newest() uint64 { return r.list[len(r.list)-1].index }

// descendant is a node that is removed together with an ancestor.
type descendant struct {
	key Key
	record
}

// removeBelow removes the descendants of dir, lazily if they are many. It returns the function for
// Event.removed.
func (tx *txn) removeBelow(dir Key, index uint64) func(Key) bool {
	nodes, all := tx.listBelow(dir)
	if !all {
		from, _ := treekey.DescendantRange(dir.path, len(dir.path))
		tx.head.removals = tx.head.removals.with(removal{dir: dir, index: index, next: from})
		if tx.deleted != nil {
			tx.maskedDirs = append(tx.maskedDirs, dir)
		}
		return tx.store.removedAt(index)
	}
	paths := make([]string, len(nodes))
	for i := range nodes {
		tx.deleteNode(nodes[i].key, &nodes[i].record, index)
		paths[i] = nodes[i].key.path
	}
	slices.Sort(paths)
	return containsPath(paths)
}

// listBelow returns the descendants of dir in the order of their database keys. all is false if
// they exceed the limits for an immediate removal.
func (tx *txn) listBelow(dir Key) (nodes []descendant, all bool) {
	limit := tx.store.opt.limits
	size := 0
	for lengths := []int{len(dir.path)}; len(lengths) > 0; lengths = lengths[1:] {
		from, to := treekey.DescendantRange(dir.path, lengths[0])
		all = true
		tx.scanBelow(dir, from, to, func(key string, v mvcc.Version) bool {
			k, ok := parseNodeKey(key)
			r, err := decodeRecord(v.Value, v.Index)
			if !ok || err != nil {
				tx.fail(wire.ErrMalformed)
				return false
			}
			if tx.isDeleted(key, k) {
				return true
			}
			if size += len(v.Value); len(nodes) == limit.removed || size > removedBytes {
				all = false
				return false
			}
			nodes = append(nodes, descendant{k, r})
			if i, found := slices.BinarySearch(lengths, len(k.path)); r.dir && !found {
				lengths = slices.Insert(lengths, i, len(k.path))
			}
			return true
		})
		if !all || tx.err != nil {
			return nil, false
		}
	}
	return nodes, true
}

// deleteAllBelow stages tombstones for all descendants of dir, and returns their sorted paths. Only
// commands of the old format use it: a million nodes take seconds.
func (tx *txn) deleteAllBelow(dir Key, index uint64) []string {
	var paths []string
	for dirs := []Key{dir}; len(dirs) > 0; {
		dir := dirs[len(dirs)-1]
		dirs = dirs[:len(dirs)-1]
		tx.children(dir, func(k Key, r *record) bool {
			tx.deleteNode(k, r, index)
			paths = append(paths, k.path)
			if r.dir {
				dirs = append(dirs, k)
			}
			return true
		})
	}
	slices.Sort(paths)
	return paths
}

// containsPath returns a function that reports whether a key is among the sorted paths.
func containsPath(paths []string) func(Key) bool {
	return func(k Key) bool {
		_, found := slices.BinarySearch(paths, k.path)
		return found
	}
}

// appendTo appends the removals in the format of the checkpoint.
func (r *removals) appendTo(b []byte) []byte {
	if r == nil {
		return binary.AppendUvarint(b, 0)
	}
	b = binary.AppendUvarint(b, uint64(len(r.list)))
	for _, m := range r.list {
		b = wire.AppendText(b, m.dir.path)
		b = binary.AppendUvarint(b, m.index)
		b = wire.AppendText(b, m.next)
		b = binary.AppendUvarint(b, m.swept)
	}
	return b
}

func readRemovals(in *wire.Reader) *removals {
	var list []removal
	last := uint64(0)
	for n := in.Uvarint(); n > 0 && in.Err() == nil; n-- {
		m := removal{dir: Key{path: in.Text()}, index: in.Uvarint(), next: in.Text(), swept: in.Uvarint()}
		if m.dir.IsRoot() || !wire.CanonicalPath(m.dir.path) || m.index <= last || m.index == math.MaxUint64 || m.swept == 0 && m.next == "" {
			in.Fail()
		}
		last = m.index
		list = append(list, m)
	}
	if len(list) == 0 || in.Err() != nil {
		return nil
	}
	return &removals{list: list}
}
