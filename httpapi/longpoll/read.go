package longpoll

import (
	"errors"
	"io"
	"syscall"
)

// maxPipelined is how much a client may send before the answer to its watch is
// complete: some next requests. All of it is read, because the end of a
// connection is only seen behind what came before it.
const maxPipelined = 16 << 10

// readLoop waits for the client to leave or to say something, until there is a
// request to serve.
func (c *conn) readLoop() {
	defer c.pool.running.Done()
	for {
		in, err := c.read()
		if !c.handleRead(in, err) {
			return
		}
	}
}

// handleRead deals with what the client said, or with the end of the connection or
// of the time it had, and reports whether there is more to listen for.
func (c *conn) handleRead(in *buffer, err error) (goOn bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err != nil:
	case c.watcher == nil && c.keepAlive && c.pipelined == nil:
		c.pool.start(job{c, in})
		return false
	case c.keepAlive:
		c.pipelined = append(c.pipelined, in.b...)
		in.release()
	default:
		in.release() // nobody will answer
	}
	switch {
	case c.watcher != nil && (err != nil || len(c.pipelined) > maxPipelined):
		// What it asked for behind a watch that it did not wait for is not done.
		c.disconnected, c.pipelined = true, nil
		c.watcher.Close() // which wakes c: a sender ends the answer
		return false
	case c.watcher != nil:
		return true
	case c.pipelined != nil:
		c.pool.start(job{c, &buffer{b: c.pipelined}})
		c.pipelined = nil
	default:
		c.close()
	}
	return false
}

// read waits until there is something to read and returns it. While it waits
// there is no buffer.
func (c *conn) read() (*buffer, error) {
	if c.tls != nil {
		return c.readTLS()
	}
	if c.raw == nil {
		b := &buffer{b: make([]byte, 1)}
		_, err := io.ReadFull(c.net, b.b)
		return b, err
	}
	err := c.raw.Read(c.readable)
	in := c.in
	c.in = nil
	if err == nil {
		err = c.inErr
	}
	return in, err
}

// readNow reads what there is. It reports false if that is nothing, and the
// end of the connection as io.EOF.
func (c *conn) readNow(fd uintptr) bool {
	b := takeBuffer()
	n, err := ignoringInterrupts(receive, fd, b.b[:cap(b.b)])
	if errors.Is(err, syscall.EAGAIN) {
		b.release()
		return false
	}
	if n == 0 && err == nil {
		err = io.EOF
	}
	if c.inErr = err; err != nil {
		b.release()
		return true
	}
	b.b = b.b[:n]
	c.in = b
	return true
}

// readTLS is read for an encrypted connection. It waits for one byte, which
// needs no buffer, and then takes the rest of that TLS record.
func (c *conn) readTLS() (*buffer, error) {
	var first [1]byte
	if n, err := c.tls.Read(first[:]); n == 0 {
		return nil, err
	}
	b := takeBuffer()
	b.b = append(b.b, first[0])
	b.b = b.b[:1+c.tls.ReadBuffered(b.b[1:cap(b.b)])]
	return b, nil
}
