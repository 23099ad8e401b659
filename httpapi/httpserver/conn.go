package httpserver

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
)

// Conn is the interface that connections of a server from New must implement.
type Conn interface {
	net.Conn
	Lengths() *LengthCounter
	CloseWrite() error
}

type tlsState interface{ ConnectionState() tls.ConnectionState }

// WithTLSState returns conn, which wraps inner, so that net/http sets Request.TLS
// if inner is encrypted.
func WithTLSState(conn Conn, inner net.Conn) net.Conn {
	state, ok := inner.(tlsState)
	if !ok {
		return conn
	}
	return &tlsConn{conn, state}
}

type tlsConn struct {
	Conn
	tlsState
}

// Unwrap returns the wrapped connection, for handlers that hijack it.
func (c *tlsConn) Unwrap() net.Conn { return c.Conn }

type connKey struct{}

// withConn is the http.Server.ConnContext that stores the connection for ConnOf.
func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// ConnOf returns the connection from which a server of New has read r, or nil.
func ConnOf(r *http.Request) net.Conn {
	c, _ := r.Context().Value(connKey{}).(net.Conn)
	return c
}
