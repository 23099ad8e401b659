package token

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	generationBytes = 4 << 20 // about 20,000 simple tokens
	entryBytes      = 128     // of an entry and its slot in a map, without the strings
)

// entry is a token whose signature has been checked.
type entry struct {
	claims
	lastUse atomic.Int64 // in nanoseconds since Signer.epoch
}

func newEntry(c claims, uptime time.Duration) *entry {
	e := &entry{claims: c}
	e.user = strings.Clone(c.user)
	e.lastUse.Store(int64(uptime))
	return e
}

// cache holds the tokens that were last seen, in two generations. When the young one is full, it becomes
// the old one. A token that is seen moves to the young one, so a flood of logins does not displace the
// tokens in use. The zero cache is empty.
type cache struct {
	mu         sync.RWMutex
	young, old map[string]*entry
	youngBytes int
}

// get returns nil for a token that is not known.
func (c *cache) get(token string) *entry {
	c.mu.RLock()
	e, isYoung := c.young[token]
	if !isYoung {
		e = c.old[token]
	}
	c.mu.RUnlock()
	if e != nil && !isYoung {
		c.add(token, e)
	}
	return e
}

func (c *cache) add(token string, e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.young[token] == nil {
		size := len(token) + len(e.user) + entryBytes
		if c.young == nil || c.youngBytes+size > generationBytes {
			c.young, c.old, c.youngBytes = map[string]*entry{}, c.young, 0
		}
		c.youngBytes += size
	}
	c.young[strings.Clone(token)] = e // the token may be part of a request's buffer
}
