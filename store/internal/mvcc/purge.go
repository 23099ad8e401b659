package mvcc

import (
	"slices"
	"sort"
)

// purge is the deletion of many keys at one index. A memtable keeps it as a sorted list, which costs far
// less time and memory than a chain for each key.
//
// Invariant: a chain has all versions of its key in that memtable, the tombstones of purges too. So a
// purge counts only for the keys that have no chain.
type purge struct {
	index uint64
	keys  []string // ascending
}

// PublishPurge adds a tombstone at index for each of the keys, which must be ascending and now belong
// to the engine. The next Publish makes them visible. The caller holds Config.WriteLock.
func (e *Engine[H]) PublishPurge(keys []string, index uint64) {
	size := 0
	for _, key := range keys {
		size += len(key)
	}
	// One purge must not fill the backlog: all writes would then wait for its flush.
	charged := min(int64(size+len(keys)*versionOverhead), e.maxBacklog/8)

	l := &e.layers
	l.mu.Lock()
	t := l.active
	t.purges, t.size, t.bytes = append(t.purges, purge{index, keys}), t.size+size, t.bytes+charged
	l.mu.Unlock()
	for chunk := range slices.Chunk(keys, versionsPerLock) {
		l.mu.Lock()
		for _, key := range chunk {
			if c := t.chains[key]; c != nil {
				c.versions = append(c.versions, Version{Index: index, Tombstone: true})
			}
		}
		l.ranges.purge(chunk, index)
		l.mu.Unlock()
	}
	e.status.backlog.Add(charged)
}

// purged returns the tombstone of a key that has no chain, if a purge has deleted it.
func (t *Memtable) purged(key string) (Version, bool) {
	for i := range t.purges {
		if _, found := slices.BinarySearch(t.purges[i].keys, key); found {
			return Version{Index: t.purges[i].index, Tombstone: true}, true
		}
	}
	return Version{}, false
}

// withPurges adds the tombstones of the purges to a result of collectChains, within the same limit.
func (t *Memtable) withPurges(out []Mutation, more bool, from, to string, index uint64, limit int) ([]Mutation, bool) {
	for _, p := range t.purges {
		if p.index > index {
			break
		}
		keys := p.keys[sort.SearchStrings(p.keys, from):]
		if keys = keys[:sort.SearchStrings(keys, to)]; len(keys) > limit {
			keys, more = keys[:limit], true
		}
		tombstones := make([]Mutation, len(keys))
		for i, key := range keys {
			tombstones[i] = Mutation{key, Version{Index: p.index, Tombstone: true}}
		}
		if out = mergeMutations(out, tombstones); len(out) > limit {
			out, more = out[:limit], true
		}
	}
	return out, more
}

// purge is apply for the tombstones of ascending keys. It passes over each span once. Older reads of
// these spans go to the disk, because so many keys would push all others out of the deletion log.
func (c *rangeCache) purge(keys []string, index uint64) {
	for len(keys) > 0 {
		i, covered := c.search(keys[0])
		if i == len(c.spans) {
			return
		}
		s := c.spans[i]
		if !covered {
			keys = keys[sort.SearchStrings(keys, s.from):]
			continue
		}
		n := sort.SearchStrings(keys, s.to)
		inside := keys[:n]
		keys = keys[n:]
		s.worth.Store(min(s.worth.Load()+2*int64(n), maxWorth))
		s.entries = slices.DeleteFunc(s.entries, func(m Mutation) bool {
			for len(inside) > 0 && inside[0] < m.Key {
				inside = inside[1:]
			}
			if len(inside) == 0 || inside[0] != m.Key {
				return false
			}
			inside = inside[1:]
			c.bytes -= entryBytes(&m)
			s.since = index
			return true
		})
		c.join(i + 1)
		c.join(i)
	}
}
