package mvcc

import (
	"math"
	"strings"
)

// A scan copies keys out of the memtables in chunks. The first is small, because most scans want
// few keys. Later ones are large, because each costs a Badger iterator.
const (
	firstChunk = 32
	maxChunk   = 1024
)

// scanDisk is Scan without the range cache: it merges the memtables with Badger. steps is the number of
// entries that it has passed in both, and more is false if each has ended the scan.
func (v *View) scanDisk(from, to string, at, since uint64, each func(string, Version) bool) (steps int, more bool, err error) {
	for chunk := firstChunk; ; chunk = maxChunk {
		pending, upTo, flushed := v.collect(from, to, at, chunk)
		disk := v.db.seek(from, upTo, at, v.searchEnd(at, flushed), since)
		disk.tombstones, disk.keysOnly = v.ScanTombstones, v.ScanKeysOnly
		more, err = merge(pending, disk, each)
		steps += disk.steps + len(pending)
		disk.close()
		if err != nil || !more || upTo == to {
			return steps, more, err
		}
		from = upTo
	}
}

// collect copies the memtables' versions of about limit keys in [from, to). The result is complete
// for [from, end). flushed is layers.flushed at that time.
func (v *View) collect(from, to string, at uint64, limit int) (pending []Mutation, end string, flushed uint64) {
	v.layers.mu.RLock()
	defer v.layers.mu.RUnlock()
	if v.layers.db != v.db {
		return nil, to, math.MaxUint64
	}
	end = to
	newer, more := v.layers.active.collect(from, end, at, limit)
	if more {
		end = newer[len(newer)-1].Key + "\x00"
	}
	if v.layers.immutable == nil {
		return newer, end, v.layers.flushed
	}
	older, more := v.layers.immutable.collect(from, end, at, limit)
	if more {
		end = older[len(older)-1].Key + "\x00"
		for len(newer) > 0 && newer[len(newer)-1].Key >= end {
			newer = newer[:len(newer)-1]
		}
	}
	return mergeMutations(newer, older), end, v.layers.flushed
}

// merge calls each for the union of pending and disk, and reports whether each wants more. If both
// have a key, pending wins: a memtable is never older than the disk.
func merge(pending []Mutation, disk *diskCursor, each func(string, Version) bool) (more bool, err error) {
	for disk.next() {
		for len(pending) > 0 && pending[0].Key < disk.key {
			p := pending[0]
			pending = pending[1:]
			if !p.Tombstone && !each(p.Key, p.Version) {
				return false, nil
			}
		}
		if len(pending) > 0 && pending[0].Key == disk.key {
			continue // pending[0] is reported in the next round, or after the loop
		}
		value, err := disk.value()
		if err != nil {
			return false, err
		}
		if !each(disk.key, Version{Index: disk.index, Value: value, Tombstone: disk.tombstone}) {
			return false, nil
		}
	}
	if disk.err != nil {
		return false, disk.err
	}
	for _, p := range pending {
		if !p.Tombstone && !each(p.Key, p.Version) {
			return false, nil
		}
	}
	return true, nil
}

// mergeMutations merges two sorted lists. If both have a key, newer wins.
func mergeMutations(newer, older []Mutation) []Mutation {
	if len(older) == 0 {
		return newer
	}
	if len(newer) == 0 {
		return older
	}
	out := make([]Mutation, 0, len(newer)+len(older))
	for len(newer) > 0 && len(older) > 0 {
		switch order := strings.Compare(newer[0].Key, older[0].Key); {
		case order < 0:
			out, newer = append(out, newer[0]), newer[1:]
		case order > 0:
			out, older = append(out, older[0]), older[1:]
		default:
			out, newer, older = append(out, newer[0]), newer[1:], older[1:]
		}
	}
	return append(append(out, newer...), older...)
}
