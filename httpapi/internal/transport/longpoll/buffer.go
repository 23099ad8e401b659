package longpoll

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"syscall"

	"github.com/witan-kv/witan/internal/util/rawsocket"
)

// requestBytes is the size of a read from a client. Longer requests are left to net/http.
const requestBytes = 4 << 10

// maxPooled is the largest buffer that is reused.
const maxPooled = 128 << 10

// buffer holds the bytes of one read or one write.
type buffer struct {
	b []byte

	// event and tail are written after b. event is too large to be copied for every watcher, and
	// tail is the chunk framing that follows it.
	event []byte
	tail  []byte

	// Argument and results of writeNow.
	out      []byte
	n        int
	err      error
	writable func(fd uintptr) bool // b.writeNow, bound once to save an allocation
}

var buffers = sync.Pool{New: func() any {
	b := &buffer{b: make([]byte, 0, requestBytes)}
	b.writable = b.writeNow
	return b
}}

func takeBuffer() *buffer { return buffers.Get().(*buffer) }

// release returns the buffer to the pool. Its bytes must not be used afterwards.
func (b *buffer) release() {
	if b.writable != nil && cap(b.b) <= maxPooled {
		b.reset()
		buffers.Put(b)
	}
}

func (b *buffer) reset() { b.b, b.event, b.tail, b.out = b.b[:0], nil, nil, nil }

func (b *buffer) isEmpty() bool { return len(b.b)+len(b.event) == 0 }

// parts returns the slices to write, in order.
func (b *buffer) parts() [3][]byte { return [...][]byte{b.b, b.event, b.tail} }

func (b *buffer) Write(p []byte) (int, error) {
	b.b = append(b.b, p...)
	return len(p), nil
}

func (b *buffer) WriteString(s string) (int, error) {
	b.b = append(b.b, s...)
	return len(s), nil
}

// tryWrite writes as much as possible without blocking. It returns the rest, which
// stays valid after release.
func (b *buffer) tryWrite(c *conn) (rest net.Buffers, err error) {
	for i, part := range b.parts() {
		n := 0
		if len(part) > 0 && rest == nil {
			if n, err = b.tryPart(c, part); err != nil {
				return nil, err
			}
		}
		if part = part[n:]; len(part) == 0 {
			continue
		}
		if i == 0 {
			part = bytes.Clone(part) // only b.b is reused
		}
		rest = append(rest, part)
	}
	return rest, nil
}

// tryPart writes as much of part as possible without blocking.
func (b *buffer) tryPart(c *conn, part []byte) (int, error) {
	switch {
	case c.tls != nil:
		return c.tls.TryWrite(part)
	case c.raw == nil:
		return 0, nil
	}
	b.out = part
	if err := c.raw.Write(b.writable); err != nil {
		return 0, err
	}
	return b.n, b.err
}

// writeNow is the callback for syscall.RawConn.Write. It makes one attempt to write b.out.
func (b *buffer) writeNow(fd uintptr) bool {
	n, err := ignoringInterrupts(rawsocket.Transmit, fd, b.out)
	if errors.Is(err, syscall.EAGAIN) {
		err = nil
	}
	b.n, b.err = max(n, 0), err
	return true
}

func ignoringInterrupts(op func(fd int, p []byte) (int, error), fd uintptr, p []byte) (int, error) {
	for {
		n, err := op(int(fd), p)
		if !errors.Is(err, syscall.EINTR) {
			return n, err
		}
	}
}
