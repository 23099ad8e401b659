package longpoll

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// bufferedConn is a connection as net/http has it: one of which something has been
// read already. It spares what net/http does for every request and needs for few.
//
// Reading ahead: while a request is served, net/http reads one byte in a goroutine, to
// notice a client that leaves, and breaks that off before it answers: a system
// call, two changes of a deadline and two of goroutines. Here a request that
// waits long is a watch, and that one waits in the lot or calls OnDisconnect. So
// the first read of a single byte after anything else finds nothing, and has no
// error either, with which net/http is content; who asks again is not that goroutine and waits.
// Of a PUT over 64 connections that is a tenth of the server's CPU.
//
// Deadlines: half a dozen for every request, nearly all later than the one before, and
// most while nobody reads. The runtime's timer is set to one of them when somebody
// does, and moved when it has run out.
type bufferedConn struct {
	net.Conn
	direct      directIO
	buffered    []byte
	skippedRead atomic.Bool // for a single byte at last
	readAhead   sync.Mutex  // held by who reads while a handler may run: net/http or OnDisconnect
	lengths     httpserver.LengthCounter

	writeTimeout time.Duration // of writes without a deadline; 0 means none

	mu               sync.Mutex
	readDeadline     time.Time // of reads, or zero
	readTimer        time.Time // when the runtime ends them, or zero
	reading          bool      // Invariant: then the timer is not set to later than the deadline
	hasWriteDeadline bool      // writes have a deadline
	writeTimer       time.Time // if not, when the runtime ends them; or zero
}

// Lengths is for httpserver, which refuses requests that tell their length twice.
func (c *bufferedConn) Lengths() *httpserver.LengthCounter { return &c.lengths }

func (c *bufferedConn) Read(p []byte) (int, error) {
	if len(p) == 1 {
		if !c.skippedRead.Swap(true) || !c.readAhead.TryLock() {
			return 0, nil
		}
		defer c.readAhead.Unlock()
	}
	c.skippedRead.Store(false)
	if len(c.buffered) == 0 {
		n, err := c.readSocket(p)
		c.lengths.Scan(p[:n])
		return n, err
	}
	n := copy(p, c.buffered)
	c.lengths.Scan(p[:n])
	if c.buffered = c.buffered[n:]; len(c.buffered) == 0 {
		c.buffered = nil
	}
	return n, nil
}

func (c *bufferedConn) readSocket(p []byte) (int, error) {
	for {
		if err := c.beginRead(); err != nil {
			return 0, err
		}
		n, err := c.direct.read(c.Conn, p)
		if again := c.endRead(n == 0 && errors.Is(err, os.ErrDeadlineExceeded)); !again {
			return n, err
		}
	}
}

func (c *bufferedConn) beginRead() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reading = true
	return c.setTimerLocked()
}

// endRead reports whether the timer has run out before the deadline has come.
func (c *bufferedConn) endRead(timedOut bool) (again bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reading = false
	if !timedOut || c.readTimer.Equal(c.readDeadline) {
		return false
	}
	c.readTimer = c.readDeadline
	return c.Conn.SetReadDeadline(c.readDeadline) == nil
}

// setTimerLocked sees to it that a read ends at the deadline, or before.
func (c *bufferedConn) setTimerLocked() error {
	if c.readDeadline.IsZero() || !c.readTimer.IsZero() && !c.readDeadline.Before(c.readTimer) {
		return nil
	}
	c.readTimer = c.readDeadline
	return c.Conn.SetReadDeadline(c.readDeadline)
}

// SetReadDeadline implements net.Conn.
func (c *bufferedConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readDeadline = t
	if !c.reading {
		return nil
	}
	return c.setTimerLocked()
}

func (c *bufferedConn) Write(p []byte) (int, error) {
	c.skippedRead.Store(false)
	c.limitWrite()
	return c.direct.write(c.Conn, p)
}

// limitWrite gives a write at least writeTimeout, so that a client that asks and
// never reads is cut off. The timer is set an eighth later and so moved seldom.
func (c *bufferedConn) limitWrite() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.hasWriteDeadline && c.writeTimeout > 0 && time.Until(c.writeTimer) < c.writeTimeout {
		c.writeTimer = time.Now().Add(c.writeTimeout + c.writeTimeout/8)
		_ = c.Conn.SetWriteDeadline(c.writeTimer) // the write meets the same error
	}
}

// SetWriteDeadline implements net.Conn.
func (c *bufferedConn) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t.IsZero() && !c.hasWriteDeadline {
		return nil
	}
	c.hasWriteDeadline, c.writeTimer = !t.IsZero(), time.Time{}
	return c.Conn.SetWriteDeadline(t)
}

// SetDeadline implements net.Conn. Who takes the connection over sets it first.
func (c *bufferedConn) SetDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readDeadline, c.readTimer, c.hasWriteDeadline, c.writeTimer = t, t, !t.IsZero(), time.Time{}
	return c.Conn.SetDeadline(t)
}

// CloseWrite lets net/http say all it has to say to a client that still sends.
func (c *bufferedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
