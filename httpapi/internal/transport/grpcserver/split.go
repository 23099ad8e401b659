package grpcserver

import (
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// prefaceStart is enough of the preface of HTTP/2 to tell it from any request of HTTP/1.
const prefaceStart = "PRI * HTTP/2"

// Sniff reports whether nc begins with the preface of HTTP/2. read is what has been read from nc. If
// that is too short to tell, Sniff reads on, within nc's deadline. It returns all that has been read.
func Sniff(nc net.Conn, read []byte) (all []byte, http2 bool) {
	for {
		n := min(len(read), len(prefaceStart))
		if differs := string(read[:n]) != prefaceStart[:n]; differs || n == len(prefaceStart) {
			return read, !differs
		}
		read = append(read, 0)
		if _, err := io.ReadFull(nc, read[n:]); err != nil {
			return read[:n], false
		}
	}
}

// Split returns a listener for a server of httpserver.New. That server's first read from a
// connection tells its protocol. If it is HTTP/2, the connection moves to s, and net/http sees its end.
func (s *Server) Split(l net.Listener) net.Listener { return &splitListener{l, s} }

type splitListener struct {
	net.Listener
	server *Server
}

func (l *splitListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return httpserver.WithTLSState(&splitConn{Conn: nc, server: l.server}, nc), nil
}

// splitConn is a connection as net/http sees it.
type splitConn struct {
	net.Conn
	server  *Server
	lengths httpserver.LengthCounter

	sniffed bool
	unread  []byte      // what Sniff has read beyond the first Read
	moved   atomic.Bool // net/http must leave the connection alone
}

// NetConn returns the connection that was accepted.
func (c *splitConn) NetConn() net.Conn { return c.Conn }

// Lengths implements httpserver.Conn.
func (c *splitConn) Lengths() *httpserver.LengthCounter { return &c.lengths }

func (c *splitConn) Read(p []byte) (n int, err error) {
	switch {
	case c.moved.Load():
		return 0, io.EOF
	case len(c.unread) > 0:
		n = copy(p, c.unread)
		c.unread = c.unread[n:]
	default:
		n, err = c.Conn.Read(p)
	}
	if !c.sniffed && n > 0 {
		c.sniffed = true
		all, http2 := Sniff(c.Conn, p[:n:n])
		if http2 {
			c.moved.Store(true)
			c.server.Take(c.Conn, all)
			return 0, io.EOF
		}
		if len(all) > n {
			c.unread = all[n:]
		}
	}
	c.lengths.Scan(p[:n])
	return n, err
}

func (c *splitConn) SetReadDeadline(t time.Time) error {
	if c.moved.Load() {
		return nil
	}
	return c.Conn.SetReadDeadline(t)
}

func (c *splitConn) SetWriteDeadline(t time.Time) error {
	if c.moved.Load() {
		return nil
	}
	return c.Conn.SetWriteDeadline(t)
}

// CloseWrite implements httpserver.Conn.
func (c *splitConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok && !c.moved.Load() {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

func (c *splitConn) Close() error {
	if c.moved.Load() {
		return nil
	}
	return c.Conn.Close()
}
