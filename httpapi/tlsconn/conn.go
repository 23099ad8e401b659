package tlsconn

import (
	"crypto/tls"
	"errors"
	"net"
	"sync"

	"github.com/witan-kv/witan/internal/util/tlserror"
)

// recordBytes is the most plaintext in one TLS record.
const recordBytes = 16 << 10

// Conn is a TLS connection whose handshake is complete. Only Read and Write wait
// for the other side; Close never does. One goroutine may read while others write.
type Conn struct {
	*tls.Conn
	socket *socket
	owner  *Credentials

	// dialed is set on an outgoing connection until its first read, which is where TLS 1.3
	// reports that the server has rejected the certificate. Owned by the reader.
	dialed *material

	mu   sync.Mutex // held while writing; taken before socket.mu
	held int        // bytes that TryWrite has encrypted but reported as not written
}

// Read implements net.Conn.
func (c *Conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.dialed == nil {
		return n, err
	}
	if n > 0 {
		c.dialed = nil
	} else if rejection, ok := errors.AsType[*tlserror.RefusedError](c.dialed.explainAtClient(err)); ok {
		c.owner.logFailure(rejection, c.RemoteAddr())
		return 0, rejection
	}
	return n, err
}

// Write implements net.Conn.
func (c *Conn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := min(c.held, len(p))
	c.held -= n
	for {
		if err := c.socket.flush(); err != nil || n == len(p) {
			return n, err
		}
		written, err := c.Conn.Write(p[n:min(n+recordBytes, len(p))])
		if n += written; err != nil {
			return n, err
		}
	}
}

// TryWrite writes as much of p as the socket takes at once. If that is not all,
// the next call must be Write(p[n:]): the first of those bytes are encrypted already.
func (c *Conn) TryWrite(p []byte) (n int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n < len(p) {
		written, err := c.Conn.Write(p[n:min(n+recordBytes, len(p))])
		if err != nil {
			return n, err
		}
		if len(c.socket.unsent()) > 0 {
			c.held = written
			break
		}
		n += written
	}
	return n, nil
}

// ReadBuffered reads what has been received already, without a system call, and
// returns its length. An error is left for the next Read.
func (c *Conn) ReadBuffered(p []byte) int {
	c.socket.paused = true
	n, _ := c.Read(p)
	c.socket.paused = false
	return n
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	c.owner.untrack(c)
	if err := c.Conn.Close(); errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil // the socket is closed even if close_notify was not sent
}
