package raftgroup

import (
	"sort"
	"sync"
)

// keptHashes is how many entries two replicas may be apart and still be compared. They take 128 KiB.
const keptHashes = 8192

// Hashes remembers a store's running hash after each of its latest log entries, because replicas under load
// are never at the same entry. It is safe for concurrent use.
type Hashes struct {
	mu     sync.Mutex
	ring   []entryHash // Invariant: ascending from oldest on, and no applied entry is missing in between
	oldest int
}

type entryHash struct{ raftIndex, hash uint64 }

// record adds the present state of a store. jumped says that no log entry has led there.
func (h *Hashes) record(st Store, jumped bool) {
	raftIndex, _, hash := st.Digest()
	h.mu.Lock()
	defer h.mu.Unlock()
	if jumped {
		h.ring, h.oldest = h.ring[:0], 0
	}
	if len(h.ring) < keptHashes {
		h.ring = append(h.ring, entryHash{raftIndex, hash})
		return
	}
	h.ring[h.oldest] = entryHash{raftIndex, hash}
	h.oldest = (h.oldest + 1) % keptHashes
}

// At returns the last applied entry at or before limit, and the hash after it. ok is false if that is forgotten.
func (h *Hashes) At(limit uint64) (raftIndex, hash uint64, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	nth := func(n int) entryHash { return h.ring[(h.oldest+n)%len(h.ring)] }
	later := sort.Search(len(h.ring), func(n int) bool { return nth(n).raftIndex > limit })
	if later == 0 {
		return 0, 0, false
	}
	e := nth(later - 1)
	return e.raftIndex, e.hash, true
}
