package coalesce

import (
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// Memory counts what one read needs. As on other routes, a response of up to reply.Chunk bytes is free, so that it is
// served while large ones wait.
type Memory struct {
	share  *budget.Share
	needed int
	short  bool
}

// Take counts n more bytes, and reports whether the budget has all that were counted. After the first false, the reader
// must keep nothing more, but should go on counting, so that its next attempt has enough.
func (m *Memory) Take(n int) bool { return m.take(n, 0) }

// take is Take for a response that is known to have at least the given size.
func (m *Memory) take(n, response int) bool {
	m.needed += n
	missing := max(m.needed-m.share.Held(), 0)
	if !m.short && m.needed > reply.Chunk && !m.share.TakeFor(missing, response) {
		m.short = true
		m.share.Close()
	}
	return !m.short
}

// Short reports whether Take has failed.
func (m *Memory) Short() bool { return m.short }

// Discard ends a read that has failed for a reason that more memory would not cure.
func (m *Memory) Discard() {
	m.short = false
	m.share.Close()
}

// Keep ends a read whose value has this body. It releases the rest, which was needed only to build the value.
func (m *Memory) Keep(body []byte) {
	n := cap(body)
	m.take(max(n-m.needed, 0), len(body))
	if n <= reply.Chunk {
		n = 0
	}
	m.share.Shrink(n)
}
