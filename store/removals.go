package store

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/witan-kv/witan/store/internal/wire"
)

// Removing a directory is one event, whatever is below it, and takes effect at
// once. But to empty a million places takes seconds, for which all other writes of
// the group would wait. So if there is much below a directory, only its own place
// is emptied, and a removal is noted. It hides what is below the directory and older
// than it, from every reader: the places that were not emptied are nobody's nodes.
// They are swept later, some at a time (sweep.go).
//
// Which places are swept already can be told by nobody but the store itself. So
// replicas need not agree on it: each sweeps at its own pace, and neither the log nor the
// running hash knows of it.

// removal is a directory that was removed with much below it.
//
// Invariant: what a place below dir got before index is not there at index or later.
type removal struct {
	dir   Key
	index uint64 // of the event
	next  string // the first place that is not swept yet; "" when all are
	swept uint64 // the frontier when the last one was; 0 before
}

// removals are ordered by index. They never change, so that a head can be copied;
// nil is none.
type removals struct{ list []removal }

// with returns the removals and one more.
func (r *removals) with(m removal) *removals {
	if r == nil {
		return &removals{list: []removal{m}}
	}
	return &removals{list: append(slices.Clone(r.list), m)}
}

// replace returns the removals with another one in the place of that with the same index.
func (r *removals) replace(m removal) *removals {
	list := slices.Clone(r.list)
	for i := range list {
		if list[i].index == m.index {
			list[i] = m
		}
	}
	return &removals{list: list}
}

// unswept returns the oldest removal that still hides something.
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

// needed returns the removals without those that are swept and that no reader can
// notice any more. base is the lowest index that is read. A place may have been emptied
// as late as at the index swept, and have something newer in one pack with that.
func (r *removals) needed(base uint64) *removals {
	if r == nil {
		return nil
	}
	past := func(m removal) bool { return m.swept != 0 && m.swept < base }
	if !slices.ContainsFunc(r.list, past) {
		return r
	}
	if list := slices.DeleteFunc(slices.Clone(r.list), past); len(list) > 0 {
		return &removals{list: list}
	}
	return nil
}

// since returns the index before which nothing that is in the directory called parent
// counts at the index at: that of the last removal of it or of one above it, or 0.
func (r *removals) since(parent string, at uint64) uint64 {
	if r == nil {
		return 0
	}
	for _, m := range slices.Backward(r.list) {
		if m.index <= at && m.dir.Contains(Key{path: parent}) {
			return m.index
		}
	}
	return 0
}

// hides reports whether what a place got at index is hidden at the index at.
func (r *removals) hides(place string, index, at uint64) bool {
	return index < r.newest() && index < r.since(parentOf(place), at)
}

// newest returns the index of the last removal, of which there is one.
func (r *removals) newest() uint64 { return r.list[len(r.list)-1].index }

// parentOf returns the path of the directory that the node is in which a place of
// the node space or of the expiry queue is about.
func parentOf(place string) string {
	switch {
	case len(place) >= 5 && place[0] == spaceNode:
		return place[5:min(5+parentLength(place), len(place))]
	case len(place) > 9 && place[0] == spaceQueue:
		path := place[9:]
		return path[:max(strings.LastIndexByte(path, '/'), 0)]
	}
	return ""
}

// parentLength returns how long the path of the parent is that a place of the node space names.
func parentLength(place string) int { return int(binary.BigEndian.Uint32([]byte(place[1:5]))) }

// descendantRange returns where the nodes below dir are whose parents' paths have the given length.
func descendantRange(dir Key, length int) (from, to string) {
	b := make([]byte, 0, 6+len(dir.path))
	b = append(b, spaceNode)
	b = binary.BigEndian.AppendUint32(b, uint32(length))
	b = append(b, dir.path...)
	if length > len(dir.path) {
		b = append(b, '/')
	}
	return string(b), after(string(b))
}

// descendant is a node that is removed with a directory above it.
type descendant struct {
	key Key
	record
}

// removeBelow removes everything below the directory dir, at once or by hiding it, and
// returns what tells whether a node was among it.
func (tx *txn) removeBelow(dir Key, index uint64) func(Key) bool {
	nodes, all := tx.listBelow(dir)
	if !all {
		from, _ := descendantRange(dir, len(dir.path))
		tx.head.removals = tx.head.removals.with(removal{dir: dir, index: index, next: from})
		if tx.deleted != nil {
			tx.hiddenDirs = append(tx.hiddenDirs, dir)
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

// listBelow lists what is below dir, in order of places. all is false if that is more than is removed at once.
func (tx *txn) listBelow(dir Key) (nodes []descendant, all bool) {
	most := tx.store.opt.limits
	size := 0
	for lengths := []int{len(dir.path)}; len(lengths) > 0; lengths = lengths[1:] {
		from, to := descendantRange(dir, lengths[0])
		all = true
		tx.scanBelow(dir, from, to, func(place string, v version) bool {
			k, ok := parseNodePlace(place)
			r, err := decodeRecord(v.value, v.index)
			if !ok || err != nil {
				tx.fail(wire.ErrMalformed)
				return false
			}
			if tx.isDeleted(place, k) {
				return true
			}
			if size += len(v.value); len(nodes) == most.removed || size > removedBytes {
				all = false
				return false
			}
			r.value = ""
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

// isDeleted reports whether a node has gone earlier in this step.
func (tx *txn) isDeleted(place string, k Key) bool {
	if tx.deleted == nil {
		return false
	}
	if _, dead := tx.deleted[place]; dead {
		return true
	}
	return slices.ContainsFunc(tx.hiddenDirs, func(dir Key) bool { return dir.Contains(k) })
}

// appendTo appends the removals as the ledger keeps them.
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
