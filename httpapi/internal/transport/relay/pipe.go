package relay

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// Conn is a connection of HTTP/2.
type Conn interface {
	net.Conn

	// TLSState returns nil for a plain connection.
	TLSState() *tls.ConnectionState

	// Backlog returns what the connection is read through.
	Backlog() *clientconn.Backlog

	// Turns returns the counters of the connection. The relay counts the streams.
	Turns() *clientconn.Turns
}

// client is all that a server learns from a connection. It is also its own context key.
type client struct {
	address net.Addr
	local   net.Addr // the server's end of the connection
	tls     *tls.ConnectionState
}

func clientOf(r *http.Request) client {
	conn := httpserver.ConnOf(r)
	return client{address: conn.RemoteAddr(), local: conn.LocalAddr(), tls: r.TLS}
}

// host returns the name under which a transport keeps the client's pipes. An address alone would not do:
// the next connection from it may have another certificate.
func (c client) host() string {
	identity := []byte(c.address.String() + "\x00")
	if c.tls != nil && len(c.tls.PeerCertificates) > 0 {
		identity = append(identity, c.tls.PeerCertificates[0].Raw...)
	}
	sum := sha256.Sum256(identity)
	return hex.EncodeToString(sum[:])
}

// pipeConn is a server's end of a pipe, and securePipeConn that for a client with TLS.
type (
	pipeConn struct {
		net.Conn
		client client
	}
	securePipeConn struct{ pipeConn }
)

func (p pipeConn) RemoteAddr() net.Addr { return p.client.address }
func (p pipeConn) LocalAddr() net.Addr  { return p.client.local }

// SetWriteDeadline heeds only a deadline that interrupts. A server cannot see that its response waits its turn on
// the client's connection. The relay can, and closes the pipe if the response is not read.
func (p pipeConn) SetWriteDeadline(t time.Time) error {
	if time.Until(t) > 0 {
		t = time.Time{}
	}
	return p.Conn.SetWriteDeadline(t)
}

func (p securePipeConn) ConnectionState() tls.ConnectionState {
	state := *p.client.tls
	state.NegotiatedProtocol = "" // it is not that of the pipe
	return state
}

// newPipe returns the ends of a pipe for the client in ctx.
func newPipe(ctx context.Context) (ours, servers net.Conn) {
	ours, servers = net.Pipe()
	p := pipeConn{servers, ctx.Value(client{}).(client)}
	if p.client.tls != nil {
		return ours, securePipeConn{p}
	}
	return ours, p
}

func (rl *Relay) dialHTTP(ctx context.Context, _, _ string) (net.Conn, error) {
	ours, servers := newPipe(ctx)
	rl.pipes.Pass(servers)
	return requestConn{ours}, nil
}

// requestConn is the relay's end of a pipe to the server of HTTP/1.1. That server may reject a request and close
// the pipe without reading the body. The transport would then report the failed write in place of the response.
type requestConn struct{ net.Conn }

func (c requestConn) Write(p []byte) (int, error) {
	_, _ = c.Conn.Write(p) // on a closed pipe the read fails too
	return len(p), nil
}

// errClosing means that a call has not reached the server.
var errClosing = errors.New("the server is shutting down")

func (rl *Relay) dialGRPC(ctx context.Context, _, _ string) (net.Conn, error) {
	if rl.config.Closing() {
		return nil, errClosing
	}
	ours, servers := newPipe(ctx)
	go func() {
		// Both sides begin with a write, and a pipe has no buffer. So the transport's is read for the server.
		first := make([]byte, 512)
		n, _ := servers.Read(first) // the server gets an error again
		rl.config.Calls(servers, first[:n])
	}()
	return ours, nil
}
