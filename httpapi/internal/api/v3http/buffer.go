package v3http

import (
	"encoding/base64"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// Buffer collects JSON. One that belongs to a response sends it in parts, so the text of a large
// response is never in memory as a whole.
type Buffer struct {
	B []byte

	w     http.ResponseWriter // nil unless it has a whole response
	to    io.Writer           // nil if all is kept
	begun bool                // a part was sent
	err   error               // of the first write that failed
}

var buffers = sync.Pool{New: func() any { return new(Buffer) }}

// NewBuffer returns an empty Buffer for the response of w. If w is nil, it keeps all that it gets.
func NewBuffer(w http.ResponseWriter) *Buffer {
	b := NewBufferTo(w)
	b.w = w
	return b
}

// NewBufferTo returns an empty Buffer that sends its parts to w. It does not support Finish.
func NewBufferTo(w io.Writer) *Buffer {
	b := buffers.Get().(*Buffer)
	b.to = w
	return b
}

// Release ends the use of b.
func (b *Buffer) Release() {
	if cap(b.B) <= 4*reply.Chunk {
		*b = Buffer{B: b.B[:0]}
		buffers.Put(b)
	}
}

// Text appends s as it is.
func (b *Buffer) Text(s string) { b.B = append(b.B, s...) }

// Int appends n.
func (b *Buffer) Int(n int64) { b.B = strconv.AppendInt(b.B, n, 10) }

// Base64 appends p as a string in base64.
func (b *Buffer) Base64(p []byte) {
	b.B = append(b.B, '"')
	for part := range slices.Chunk(p, reply.Chunk/4*3) { // only the last part has padding
		b.B = base64.StdEncoding.AppendEncode(b.B, part)
		b.Spill()
	}
	b.B = append(b.B, '"')
}

// Spill sends what b has if that is much. The status is then 200.
func (b *Buffer) Spill() {
	if b.to != nil && len(b.B) >= reply.Chunk {
		_ = b.Send() // the error stays
	}
}

// Send sends what b has, and returns an error if the client has not got all so far.
func (b *Buffer) Send() error {
	if !b.begun && b.w != nil && b.w.Header()[reply.HeaderContentType] == nil {
		b.w.Header()[reply.HeaderContentType] = reply.JSONType
	}
	if b.err == nil {
		_, b.err = b.to.Write(b.B)
	}
	b.B, b.begun = b.B[:0], true
	return b.err
}

// Finish ends the response to r, and releases b. The status counts if nothing was sent yet.
func (b *Buffer) Finish(r *http.Request, status int) {
	if b.begun {
		_ = b.Send() // fails only if the client is gone
	} else {
		clientconn.ExpectBody(r, len(b.B))
		reply.Document(b.w, status, b.B)
	}
	b.Release()
}
