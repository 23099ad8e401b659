package grpcserver

import (
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/peer"

	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// conn is a connection as grpc-go sees it. It adds the time limits of the client port.
type conn struct {
	net.Conn
	server *Server
	remote string // the client's address
	host   string // the same without the port

	tlsState func() *tls.ConnectionState // computed once

	opening *opening    // nil once the first request has been read; owned by the reader
	opened  atomic.Bool // opening is nil
	moved   atomic.Bool // the relay has the connection, so grpc-go must leave it alone; set under writeMu
	unsent  unsent
	backlog *clientconn.Backlog // reads Conn

	turns  clientconn.Turns // its streams are the calls that are being served
	active atomic.Bool      // bytes have moved since checkIdle last ran
	writes atomic.Bool      // it has carried a call that may write

	writeMu    sync.Mutex
	writeTimer time.Time // the socket's deadline
	ack        delayedAck
	acks       int // of settings, that were written before opened

	mu        sync.Mutex // taken before writeMu
	idleTimer *time.Timer
	toldToGo  bool // checkIdle has sent GOAWAY
	closed    bool
}

func newConn(s *Server, nc net.Conn, read []byte, piped bool) *conn {
	c := &conn{Conn: nc, server: s, remote: nc.RemoteAddr().String()}
	c.host = c.remote[:max(strings.LastIndexByte(c.remote, ':'), 0)]
	c.tlsState = sync.OnceValue(func() *tls.ConnectionState { return tlsStateOf(nc) })
	c.backlog = s.config.Pauses.NewBacklog(nc)
	c.turns.Relayed.Store(piped)
	c.opening = newOpening(c, bytes.Clone(read))
	c.opening.over = piped
	c.unsent.conn, c.unsent.share = c, s.config.Memory.Share()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idleTimer = time.AfterFunc(s.config.Limits.IdleTimeout, c.checkIdle)
	return c
}

func (c *conn) Read(p []byte) (n int, err error) {
	if c.opening != nil {
		n, err = c.opening.read(p)
	} else {
		n, err = c.backlog.Read(p)
	}
	c.active.Store(true)
	c.server.config.Observer.ObserveCallBytes(n, 0)
	return n, err
}

// Write gives the client the write timeout to take p. The deadline is set an eighth later than needed,
// so it rarely has to move.
func (c *conn) Write(p []byte) (int, error) {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if c.moved.Load() {
		return 0, net.ErrClosed
	}
	if !c.opened.Load() {
		c.acks += countAcks(p)
	}
	if timeout := c.turns.SocketTimeout(c.server.config.Limits.WriteTimeout); time.Until(c.writeTimer) < timeout {
		c.writeTimer = time.Now().Add(timeout + timeout/8)
		_ = c.Conn.SetWriteDeadline(c.writeTimer) // on a broken connection the write fails too
	}
	n, err := c.writeLocked(p)
	if err != nil {
		_ = c.Conn.Close() // grpc-go waits for its reader to fail
	}
	c.active.Store(true)
	c.turns.Written.Add(int64(n))
	c.server.config.Observer.ObserveCallBytes(0, n)
	return n, err
}

// SetDeadline limits only reads, since Write limits itself.
func (c *conn) SetDeadline(t time.Time) error { return c.Conn.SetReadDeadline(t) }

// checkIdle ends a connection without calls that has been silent for the idle timeout. (grpc-go's own
// limit would also end one that pings.) GOAWAY comes first, so that a call that is on its way is not lost.
func (c *conn) checkIdle() {
	idle := !c.active.Swap(false) && c.turns.Streams.Load() == 0
	c.mu.Lock()
	told := c.toldToGo
	c.toldToGo = told || idle
	if !c.closed {
		c.idleTimer.Reset(c.server.config.Limits.IdleTimeout)
	}
	c.mu.Unlock()
	switch {
	case idle && told:
		_ = c.Close()
	case idle:
		_ = http2.NewFramer(c, nil).WriteGoAway(maxStreamID, http2.ErrCodeNo, []byte("idle")) // Write closes a broken connection
		c.active.Store(false)
	}
}

// dismissDelay lets the status of a rejected call reach the socket.
const dismissDelay = 50 * time.Millisecond

// dismiss soon closes the connection, unless it has a call then. It cannot send GOAWAY as checkIdle does: grpc-go
// may be in the middle of a frame. So a write that is on its way would fail with an unknown outcome, and the connection
// of a client that is known to write stays open.
func (c *conn) dismiss() {
	time.AfterFunc(dismissDelay, func() {
		if c.turns.Streams.Load() == 0 && !c.writes.Load() {
			_ = c.Close()
		}
	})
}

const maxStreamID = 1<<31 - 1

func (c *conn) Close() error {
	c.mu.Lock()
	c.closed = true
	c.idleTimer.Stop()
	c.mu.Unlock()
	c.unsent.close()
	c.server.forget(c)
	if c.moved.Load() {
		return nil
	}
	defer c.dropAck() // after the close, which ends a write that waits
	return c.Conn.Close()
}

// NetConn returns the connection that was accepted.
func (c *conn) NetConn() net.Conn { return c.Conn }

// TLSState returns the state of an encrypted connection, or nil. It implements access.TLSPeer.
func (c *conn) TLSState() *tls.ConnectionState { return c.tlsState() }

func tlsStateOf(nc net.Conn) *tls.ConnectionState {
	if secure, ok := nc.(interface{ ConnectionState() tls.ConnectionState }); ok {
		return new(secure.ConnectionState())
	}
	return nil
}

// AuthType implements credentials.AuthInfo, which is how a call finds its connection.
func (*conn) AuthType() string { return "witan" }

// connOf returns the connection of a call's context.
func connOf(ctx context.Context) *conn {
	p, _ := peer.FromContext(ctx)
	return p.AuthInfo.(*conn)
}

// handshake does nothing on the wire: TLS, if any, was established before the connection came here.
type handshake struct {
	credentials.TransportCredentials
}

func newHandshake() handshake { return handshake{insecure.NewCredentials()} }

func (handshake) ServerHandshake(nc net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nc, nc.(*conn), nil
}
