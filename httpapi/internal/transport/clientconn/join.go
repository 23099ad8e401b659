package clientconn

import (
	"net/http"
	"sync"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// net/http sends a response that exceeds its buffer in two writes: the full buffer, and the rest.
// Each is a system call and a packet, and wakes the client. This file joins them.

// httpBuffer is the size of net/http's write buffer. If that changes, only the saving is lost.
const httpBuffer = 4 << 10

// maxJoined is the longest write that is copied to save a system call.
const maxJoined = httpBuffer + 64<<10

var joinBuffers = sync.Pool{New: func() any { return new([]byte) }}

// ExpectBody promises that r's handler is about to write a body of size bytes, and has not flushed
// the header. It saves a system call if the body is long.
func ExpectBody(r *http.Request, size int) {
	if size <= httpBuffer || r.Method == http.MethodHead {
		return
	}
	if c := bufferedConnOf(httpserver.ConnOf(r)); c != nil {
		c.expected = size
	}
}

// Write implements net.Conn. It holds back the first write after ExpectBody if that is shorter than
// the body, because another write must then follow.
func (c *bufferedConn) Write(p []byte) (int, error) {
	c.skippedRead.Store(false)
	c.noteResponse()
	if c.expected > 0 {
		more := len(p) < c.expected
		if c.expected = 0; more && len(p) <= httpBuffer {
			c.held = joinBuffers.Get().(*[]byte)
			*c.held = append((*c.held)[:0], p...)
			return len(p), nil
		}
	}
	if c.held == nil {
		return c.writeLimited(p)
	}
	c.limitWrite()
	joined, before := c.held, len(*c.held)
	c.held = nil
	defer joinBuffers.Put(joined)
	part := min(len(p), maxJoined-before)
	*joined = append(*joined, p[:part]...)
	n, err := c.direct.Write(c.Conn, *joined)
	if err != nil || part == len(p) {
		return max(n-before, 0), err
	}
	n, err = c.direct.Write(c.Conn, p[part:])
	return part + n, err
}

// writeLimited sends p, and gives each part of it the write timeout. So a handler may write a long
// message at once, as one chunk of HTTP, to a client that is slow but reads.
func (c *bufferedConn) writeLimited(p []byte) (sent int, err error) {
	for sent < len(p) && err == nil {
		var n int
		c.limitWrite()
		n, err = c.direct.Write(c.Conn, p[sent:min(len(p), sent+maxJoined)])
		sent += n
	}
	return sent, err
}
