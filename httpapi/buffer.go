package httpapi

import (
	"sync"

	"github.com/witan-kv/witan/httpapi/budget"
)

// buffer is scratch space for one request.
type buffer struct{ b []byte }

// maxPooled is the largest buffer kept for later requests.
const maxPooled = 128 << 10

// buffers is a free list and nothing more: what was in a buffer is never seen again.
var buffers = sync.Pool{New: func() any { return new(buffer) }}

func takeBuffer() *buffer { return buffers.Get().(*buffer) }

// release gives the buffer back. Nothing of it may be used afterwards.
func (b *buffer) release() {
	if cap(b.b) <= maxPooled {
		b.b = b.b[:0]
		buffers.Put(b)
	}
}

// charge takes from share what a buffer has grown by since it had *charged
// bytes. Small buffers are free.
func (b *buffer) charge(share *budget.Share, charged *int) error {
	if len(b.b) < writeChunk || cap(b.b) == *charged {
		return nil
	}
	if !share.Take(cap(b.b) - *charged) {
		return budget.ErrExhausted
	}
	*charged = cap(b.b)
	return nil
}
