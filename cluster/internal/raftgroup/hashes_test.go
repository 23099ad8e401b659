package raftgroup

import "testing"

// storeAt has applied an entry, and its hash is the complement of the index.
type storeAt struct {
	Store
	raftIndex uint64
}

func (s storeAt) Digest() (raftIndex, index, hash uint64) { return s.raftIndex, 0, ^s.raftIndex }

func TestHashes(t *testing.T) {
	var h Hashes
	expect := func(limit, want uint64) {
		t.Helper()
		if at, hash, ok := h.At(limit); at != want || ok != (want > 0) || ok && hash != ^want {
			t.Fatalf("at %d: entry %d, hash %x, %t; want entry %d", limit, at, hash, ok, want)
		}
	}
	expect(1, 0)
	const last = 2 * (keptHashes + 10)
	for i := uint64(2); i <= last; i += 2 {
		h.record(storeAt{raftIndex: i}, false)
	}
	expect(21, 0)
	for i := uint64(22); i <= last+1; i++ {
		expect(i, i&^1)
	}
	h.record(storeAt{raftIndex: last + 100}, true)
	expect(last+99, 0)
	expect(last+100, last+100)
}
