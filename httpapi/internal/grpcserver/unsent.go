package grpcserver

import (
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/mem"

	"github.com/witan-kv/witan/httpapi/budget"
)

const (
	// allowance is how many unsent bytes of a connection do not count in the budget.
	allowance = 256 << 10

	// A connection above its allowance is stalled while it takes less than minProgress bytes in
	// each stallCheck.
	stallCheck  = time.Second
	minProgress = 8 << 10

	// stallPatience is how long a connection may be stalled while half of the budget is used.
	stallPatience = 2 * time.Second

	// minBuffer is above the size up to which grpc-go does not return buffers to their pool.
	minBuffer = 1<<10 + 1

	// maxPooled is the largest buffer that is kept for another response. A page of Kubernetes often exceeds 1 MiB.
	maxPooled = 4 << 20
)

// buffers is the pool for whole messages. grpc-go's default pool has no size between 32 KiB and 1 MiB, and clears
// all of a buffer each time.
var buffers = mem.NewTieredBufferPool(4<<10, 8<<10, 16<<10, 32<<10, 64<<10, 128<<10, 256<<10, 512<<10, 1<<20)

// unsent counts the responses that grpc-go holds for one connection. It is the pool of their buffers,
// so it learns when each has been written or dropped.
//
// A client may stop reading a stream for as long as it likes, as with etcd, until its memory is needed.
// Then its connection is closed: grpc-go cannot drop what it has queued for a single stream.
type unsent struct {
	conn  *conn
	bytes atomic.Int64 // changed under mu

	mu       sync.Mutex
	share    budget.Share // holds what is above the allowance
	watching bool         // check is scheduled
	written  int64        // to the socket, at the last check
	stalled  time.Duration
	closed   bool // grpc-go does not return the buffers of a closed connection
}

// Get implements mem.BufferPool. It does not reject: the response exists already.
func (u *unsent) Get(size int) *[]byte {
	var b *[]byte
	if size > maxPooled {
		b = new(make([]byte, size))
	} else {
		b = buffers.Get(max(size, minBuffer))
		*b = (*b)[:size]
	}
	u.add(cap(*b))
	return b
}

// Put implements mem.BufferPool.
func (u *unsent) Put(b *[]byte) {
	u.add(-cap(*b))
	if cap(*b) <= maxPooled {
		buffers.Put(b)
	}
}

func (u *unsent) add(n int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.closed {
		return
	}
	switch more := max(int(u.bytes.Add(int64(n)))-allowance, 0) - u.share.Held(); {
	case more < 0:
		u.share.Return(-more)
	case more > 0:
		u.share.Force(more)
		if !u.watching {
			u.watching, u.stalled, u.written = true, 0, u.conn.turns.Written.Load()
			time.AfterFunc(stallCheck, u.check)
		}
	}
}

// overdrawn reports whether the connection must get no more responses for now: it has much to read, and
// the budget rejects new requests.
func (u *unsent) overdrawn() bool {
	b := u.conn.server.config.Memory
	return u.bytes.Load() > allowance && b.Used() > b.Limit()-b.Limit()/4
}

// check closes the connection if it is stalled and others may need its memory.
func (u *unsent) check() {
	config := &u.conn.server.config
	u.mu.Lock()
	written := u.conn.turns.Written.Load()
	if u.stalled += stallCheck; written-u.written >= minProgress {
		u.stalled = 0
	}
	u.written = written
	stalled, held := u.stalled, u.share.Held()
	if u.watching = held > 0; u.watching {
		time.AfterFunc(stallCheck, u.check)
	}
	u.mu.Unlock()
	used, limit := config.Memory.Used(), config.Memory.Limit()
	if held > 0 && (stalled >= stallPatience && used > limit/2 ||
		stalled >= config.Limits.WriteTimeout && used > limit/4) {
		config.Logger.Info().Str("client", u.conn.remote).Int("bytes", held).Msg("closed a gRPC connection that does not read its responses")
		_ = u.conn.Close()
	}
}

func (u *unsent) close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.closed = true
	u.bytes.Store(0)
	u.share.Close()
}
