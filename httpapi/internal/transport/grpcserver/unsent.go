package grpcserver

import (
	"container/list"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/mem"

	"github.com/witan-kv/witan/httpapi/internal/budget"
)

const (
	// allowance is how many unsent bytes of a connection do not count in the budget.
	allowance = 256 << 10

	// minBuffer is above the size up to which grpc-go does not return buffers to their pool.
	minBuffer = 1<<10 + 1

	// maxPooled is the largest buffer that is kept for another response. A page of Kubernetes often exceeds 1 MiB.
	maxPooled = 4 << 20
)

// buffers is the pool for whole messages. grpc-go's default pool has no size between 32 KiB and 1 MiB, and clears
// all of a buffer each time.
var buffers = mem.NewTieredBufferPool(4<<10, 8<<10, 16<<10, 32<<10, 64<<10, 128<<10, 256<<10, 512<<10, 1<<20)

// unsent counts the responses that grpc-go holds for one connection. It is the pool of their buffers, directly or
// through a [turn], so it learns when each has been written or dropped.
type unsent struct {
	conn     *conn
	bytes    atomic.Int64 // changed under mu
	borrowed atomic.Int64 // the weight of its borrowed turns, for which the free heap pays instead of the budget
	turns    list.List    // of *turn; guarded by pacer.mu

	mu       sync.Mutex
	share    budget.Share // holds what is above the allowance, and not borrowed
	watching bool         // the server's stalls has it
	written  int64        // to the socket, at the last check
	movedAt  time.Time    // when the connection was last seen to make progress
	closed   bool         // grpc-go does not return the buffers of a closed connection
}

// Get implements mem.BufferPool. It does not reject: the response exists already.
func (u *unsent) Get(size int) *[]byte { return u.get(size, false) }

func (u *unsent) get(size int, paced bool) *[]byte {
	var b *[]byte
	if size > maxPooled {
		b = new(make([]byte, size))
	} else {
		b = buffers.Get(max(size, minBuffer))
		*b = (*b)[:size]
	}
	u.add(cap(*b), paced)
	return b
}

// Put implements mem.BufferPool.
func (u *unsent) Put(b *[]byte) {
	u.add(-cap(*b), false)
	if *b != nil && cap(*b) <= maxPooled {
		buffers.Put(b)
	}
}

// writeOff stops counting a buffer that grpc-go may never return. If it does, Put finds b empty, so no byte is released
// twice. The caller must hold a reference to the buffer, so that Put cannot run yet.
func (u *unsent) writeOff(b *[]byte) {
	u.add(-cap(*b), false)
	*b = nil // grpc-go reads the bytes through a slice of its own
}

// add counts n more bytes. A connection is checked for stalls once it holds what others may need: a turn, or a part of
// the budget.
func (u *unsent) add(n int, paced bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.closed {
		return
	}
	bytes := u.bytes.Add(int64(n))
	aboveAllowance := max(int(bytes-u.borrowed.Load())-allowance, 0)
	switch more := aboveAllowance - u.share.Held(); {
	case more < 0:
		u.share.Return(-more)
	case more > 0:
		u.share.Force(more)
	}
	if !u.watching && (paced || aboveAllowance > 0) {
		u.watching = true
		u.written = u.conn.turns.Written.Load()
		u.movedAt = time.Now()
		u.conn.server.stalls.watch(u)
	}
}

// Overdrawn reports whether the connection must get no more responses for now: it has much to read, and
// the budget rejects new requests.
func (u *unsent) Overdrawn() bool {
	b := u.conn.server.config.Memory
	return u.bytes.Load() > allowance && b.Used() > b.Limit()-b.Limit()/4
}

// measureStall returns for how long the connection has been stalled. It is called after each stallCheck, and ends
// those calls when nothing is unsent.
func (u *unsent) measureStall() time.Duration {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.bytes.Load() == 0 {
		u.watching = false
		u.conn.server.stalls.forget(u)
		return 0
	}
	written := u.conn.turns.Written.Load()
	if written-u.written >= minProgress {
		u.movedAt = time.Now()
	}
	u.written = written
	return time.Since(u.movedAt)
}

func (u *unsent) close() {
	u.conn.server.pacer.abandon(u, nil)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.closed = true
	u.bytes.Store(0)
	u.share.Close()
}
