package memnet

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
)

const (
	// window is how many bytes a connection holds that its peer has not read. A write beyond that waits.
	window = 256 << 10
	// maxSegment is the most bytes that arrive at one time, so that a slow link delivers steadily.
	maxSegment = 16 << 10
)

// pipe is one direction of a connection. Network.mu guards it.
type pipe struct {
	way      *way
	dialed   *way      // on which the connection was opened
	resets   int       // of dialed, at that time
	segments []segment // in the order of their writing, which a change of the delay does not alter
	unread   int
	ended    bool // the last segment is empty, and stands for the end
	deserted bool // the reader has closed
	changed  signal

	readDeadline, writeDeadline time.Time
}

type segment struct {
	data    []byte
	arrives time.Time
	heals   int // of the way, when it was written
}

func (p *pipe) cut() bool { return p.way.Cut || p.dialed.Firewall == DropAll }

func (p *pipe) wasReset() bool { return p.resets != p.dialed.resets }

func (p *pipe) add(data []byte) {
	p.segments = append(p.segments, segment{bytes.Clone(data), p.way.arrival(len(data)), p.way.heals})
	p.unread += len(data)
	p.changed.raise()
}

func (p *pipe) end() {
	if !p.ended {
		p.ended = true
		p.add(nil)
	}
}

// take moves the data that has arrived into b. next is when the following segment arrives, if there is any.
func (p *pipe) take(b []byte) (n int, next time.Time, ended bool) {
	for now := time.Now(); !p.cut() && len(p.segments) > 0 && n < len(b); {
		s := &p.segments[0]
		if p.way.MTU > 0 && len(s.data) > p.way.MTU {
			break
		}
		if s.heals != p.way.heals {
			s.arrives = now
		}
		if s.arrives.After(now) || len(s.data) == 0 {
			return n, s.arrives, !s.arrives.After(now)
		}
		copied := copy(b[n:], s.data)
		n, p.unread = n+copied, p.unread-copied
		if s.data = s.data[copied:]; len(s.data) == 0 {
			*s, p.segments = segment{}, p.segments[1:]
		}
		p.changed.raise()
	}
	return n, time.Time{}, false
}

func passed(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

// conn is one end of a connection.
type conn struct {
	network       *Network
	local, remote netip.AddrPort
	in, out       *pipe
	writing       bool // a Write waits for room, and others must not come between its parts
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for p := c.in; ; {
		switch {
		case p.deserted:
			return 0, opError("read", c.remote, net.ErrClosed)
		case passed(p.readDeadline):
			return 0, opError("read", c.remote, os.ErrDeadlineExceeded)
		case p.wasReset():
			return 0, opError("read", c.remote, os.NewSyscallError("read", syscall.ECONNRESET))
		}
		n, next, ended := p.take(b)
		switch {
		case n > 0 || len(b) == 0:
			return n, nil
		case ended:
			return 0, io.EOF
		}
		c.network.waitLocked(p.changed.next(), next, p.readDeadline)
	}
}

// Write implements net.Conn.
func (c *conn) Write(b []byte) (n int, _ error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	p := c.out
	for c.writing {
		c.network.waitLocked(p.changed.next())
	}
	c.writing = true
	defer func() { c.writing = false; p.changed.raise() }()
	for {
		switch room := min(window-p.unread, maxSegment, len(b)-n); {
		case p.ended:
			return n, opError("write", c.remote, net.ErrClosed)
		case passed(p.writeDeadline):
			return n, opError("write", c.remote, os.ErrDeadlineExceeded)
		case n == len(b):
			return n, nil
		case p.wasReset():
			return n, opError("write", c.remote, os.NewSyscallError("write", syscall.ECONNRESET))
		case p.deserted && !p.cut() && !c.in.cut():
			return n, opError("write", c.remote, os.NewSyscallError("write", syscall.EPIPE))
		case room > 0:
			p.add(b[n : n+room])
			n += room
		default:
			c.network.waitLocked(p.changed.next(), p.writeDeadline)
		}
	}
}

// Close implements net.Conn. The peer still gets what was written.
func (c *conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.in.deserted {
		return opError("close", c.remote, net.ErrClosed)
	}
	c.closeLocked()
	return nil
}

func (c *conn) closeLocked() {
	c.out.end()
	c.in.deserted = true
	c.in.changed.raise()
}

// CloseWrite ends the direction to the peer, as that of net.TCPConn does.
func (c *conn) CloseWrite() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.out.end()
	return nil
}

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.in.readDeadline = t
	c.in.changed.raise()
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.out.writeDeadline = t
	c.out.changed.raise()
	return nil
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(c.local) }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }
