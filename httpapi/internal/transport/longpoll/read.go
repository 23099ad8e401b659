package longpoll

import (
	"bytes"
	"errors"
	"io"
	"syscall"

	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/util/rawsocket"
)

// readLoop reads from the client until it disconnects or there is a request to serve.
func (c *conn) readLoop() {
	defer c.pool.running.Done()
	for {
		in, err := c.read()
		request, goOn := c.handleRead(in, err)
		if request != nil {
			c.dispatch(request)
		}
		if !goOn {
			return
		}
	}
}

// dispatch waits until the gate lets a request through, and gives it to a worker.
func (c *conn) dispatch(request *buffer) {
	if c.pool.gate.crowded() { // a copy is smaller than a pooled buffer
		pooled := request
		request = &buffer{b: bytes.Clone(pooled.b)}
		pooled.release()
	}
	leave := c.pool.gate.enter()
	c.pool.start(job{conn: c, in: request, leave: leave})
}

// handleRead processes the result of one read. It returns the start of a request if one is to be served, and reports
// whether readLoop should continue.
func (c *conn) handleRead(in *buffer, err error) (request *buffer, goOn bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err != nil:
	case !c.busyLocked() && c.keepAlive && c.pipelined == nil:
		return in, false
	case c.keepAlive:
		c.pipelined = append(c.pipelined, in.b...)
		in.release()
	default:
		in.release() // the connection closes after this response
	}
	switch {
	case c.busyLocked() && (err != nil || len(c.pipelined) > clientconn.MaxPipelined):
		// Requests pipelined behind an abandoned watch are dropped.
		c.disconnected, c.pipelined = true, nil
		if c.suspended != nil {
			c.suspended.Wake()
		} else {
			c.watcher.Close() // wakes c, and a sender finishes the response
		}
		return nil, false
	case c.busyLocked():
		return nil, true
	case c.pipelined != nil:
		request = &buffer{b: c.pipelined}
		c.pipelined = nil
	default:
		c.close()
	}
	return request, false
}

// read waits for data and returns it. It holds no buffer while it waits.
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

// readNow is the callback for syscall.RawConn.Read. It reports false if no data is available, and
// otherwise sets c.in or c.inErr.
func (c *conn) readNow(fd uintptr) bool {
	b := takeBuffer()
	n, err := ignoringInterrupts(rawsocket.Receive, fd, b.b[:c.pool.gate.readSize()])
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
	b.b = b.b[:1+c.tls.ReadBuffered(b.b[1:c.pool.gate.readSize()])]
	return b, nil
}
