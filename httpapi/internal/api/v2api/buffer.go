package v2api

import (
	"sync"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// buffer is scratch space for one request.
type buffer struct{ b []byte }

// maxPooled is the largest buffer kept for later requests.
const maxPooled = 128 << 10

// buffers pools empty buffers.
var buffers = sync.Pool{New: func() any { return new(buffer) }}

func takeBuffer() *buffer { return buffers.Get().(*buffer) }

// release returns the buffer to the pool. Its bytes must not be used afterwards.
func (b *buffer) release() {
	if cap(b.b) <= maxPooled {
		b.b = b.b[:0]
		buffers.Put(b)
	}
}

// responseBuffers pools the buffers for large responses to writes, which hold two values.
var responseBuffers = sync.Pool{New: func() any { return new(buffer) }}

// releaseResponse is release for a buffer from responseBuffers.
func (b *buffer) releaseResponse() {
	if cap(b.b) <= 3*maxPooled {
		b.b = b.b[:0]
		responseBuffers.Put(b)
	}
}

// charge reserves in share the bytes by which the buffer has grown beyond *charged, and updates
// *charged. Buffers below reply.Chunk are not counted.
func (b *buffer) charge(share *budget.Share, charged *int) error {
	if len(b.b) < reply.Chunk {
		return nil
	}
	if !share.TakeFor(cap(b.b)-*charged, len(b.b)) {
		return budget.ErrExhausted
	}
	*charged = cap(b.b)
	return nil
}
