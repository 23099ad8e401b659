package clientconn

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/util/rawsocket"
)

// bufferedConn is a connection that was handed off to net/http. Read first returns the bytes that
// were read before. The type also avoids two costs that net/http has for every request.
//
// The background read: while a handler runs, net/http reads one byte on another goroutine to detect
// a disconnect, and interrupts that read afterwards. This takes a system call, two deadline changes
// and two goroutine switches: a tenth of the CPU time of a PUT at 64 connections. Read skips it.
// The price is that a request's context does not end with its client, unless the handler asks for
// that with [CancelOnDisconnect] or [OnDisconnect].
//
// Deadlines: net/http sets about six per request, mostly later than the previous one and while no
// read is pending. They are only recorded. The socket's deadline (the timer) is moved when a read
// needs an earlier one, or when it has expired too soon.
type bufferedConn struct {
	net.Conn
	direct      rawsocket.IO
	monitor     *monitor    // nil without ConfigureServer
	buffered    []byte      // read from the socket, not yet returned by Read
	skippedRead atomic.Bool // the last call was a skipped one-byte Read
	gone        atomic.Bool // a read during a handler has found the client disconnected
	readAhead   sync.Mutex  // held for reads during a handler; taken before mu
	lengths     httpserver.LengthCounter

	writeTimeout time.Duration // of writes without a deadline; 0 means none
	responded    func()        // see HandOff; may be nil

	// Only the goroutine of an HTTP/1 handler changes these; see ExpectBody.
	expected int     // the size of the body that the next Write begins, or 0
	held     *[]byte // the previous Write, if it is not sent yet

	mu               sync.Mutex
	readDeadline     time.Time // as set by net/http, or zero
	readTimer        time.Time // as set on the socket, or zero
	reading          bool      // Invariant: while true, readTimer is not after readDeadline.
	hasWriteDeadline bool      // SetWriteDeadline is in effect
	writeTimer       time.Time // otherwise, the deadline that limitWrite has set, or zero
}

// NetConn returns the connection that was handed off.
func (c *bufferedConn) NetConn() net.Conn { return c.Conn }

// Lengths implements httpserver.Conn.
func (c *bufferedConn) Lengths() *httpserver.LengthCounter { return &c.lengths }

// Read implements net.Conn. It takes the first one-byte read after any other call for net/http's
// background read and returns (0, nil), which ends that goroutine. Any other caller, such as a
// bufio.Reader with one free byte, tries again and then really reads.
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

// readSocket reads from the socket, under the recorded deadline.
func (c *bufferedConn) readSocket(p []byte) (int, error) {
	for {
		if err := c.beginRead(); err != nil {
			return 0, err
		}
		n, err := c.direct.Read(c.Conn, p)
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

// endRead reports whether the read must be retried because the timer expired before the deadline.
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

// setTimerLocked ensures that the timer expires no later than the read deadline.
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

// limitWrite gives a write without a deadline at least writeTimeout, so that a client that never
// reads is disconnected. The timer is set an eighth later than needed, so it rarely has to move.
func (c *bufferedConn) limitWrite() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.hasWriteDeadline && c.writeTimeout > 0 && time.Until(c.writeTimer) < c.writeTimeout {
		c.writeTimer = time.Now().Add(c.writeTimeout + c.writeTimeout/8)
		_ = c.Conn.SetWriteDeadline(c.writeTimer) // on a broken connection the write fails too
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

// SetDeadline implements net.Conn. It sets the socket's deadlines at once: Hijack calls it, and
// package longpoll then uses the socket directly.
func (c *bufferedConn) SetDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readDeadline, c.readTimer, c.hasWriteDeadline, c.writeTimer = t, t, !t.IsZero(), time.Time{}
	return c.Conn.SetDeadline(t)
}

// CloseWrite half-closes the connection. net/http uses it so that a client that is still sending
// can read the response.
func (c *bufferedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// Close implements net.Conn.
func (c *bufferedConn) Close() error {
	c.monitor.close()
	c.noteResponse()
	return c.Conn.Close()
}

func (c *bufferedConn) noteResponse() {
	if c.responded != nil {
		c.responded()
	}
}
