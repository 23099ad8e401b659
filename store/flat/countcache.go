package flat

import (
	"sync"

	"github.com/witan-kv/witan/internal/keyrange"
)

// countCache remembers how many keys were left after the last pages that clients have read. Each page
// must count the whole rest of its range. A long list outlasts the recent changes of countIndex, and without
// the cache it would then take quadratic time.
// The count at a revision never changes.
type countCache struct {
	mu      sync.Mutex
	entries [64]rememberedCount
	next    int // the entry to replace
}

type rememberedCount struct {
	records keyrange.Range
	at      uint64
	count   int64
}

// leastRemembered is the count from which counting again costs more than the cache.
const leastRemembered = 64

func (c *countCache) get(s keyrange.Range, at uint64) (count int64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.entries {
		if e := &c.entries[i]; e.at == at && e.records == s {
			return e.count, true
		}
	}
	return 0, false
}

func (c *countCache) put(s keyrange.Range, at uint64, count int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries[c.next], c.next = rememberedCount{s, at, count}, (c.next+1)%len(c.entries)
}

func (c *countCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.entries[:])
}
