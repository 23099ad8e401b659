package httpserver

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
)

// Conn is a connection as the server of New needs it.
type Conn interface {
	net.Conn
	Lengths() *LengthCounter
	CloseWrite() error
}

type tlsState interface{ ConnectionState() tls.ConnectionState }

// WithTLSState returns conn, which wraps inner, so that net/http sets Request.TLS
// if inner is encrypted. A connection that has negotiated h2 is returned as it
// is: net/http looks for the HTTP/2 preface only where it sees no TLS.
func WithTLSState(conn Conn, inner net.Conn) net.Conn {
	state, ok := inner.(tlsState)
	if !ok || state.ConnectionState().NegotiatedProtocol == "h2" {
		return conn
	}
	return &tlsConn{conn, state}
}

type tlsConn struct {
	Conn
	tlsState
}

// Unwrap is for handlers that hijack the connection.
func (c *tlsConn) Unwrap() net.Conn { return c.Conn }

type connKey struct{}

// withConn is an http.Server's ConnContext.
func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// ConnOf returns the connection from which a server of New has read r, or nil.
func ConnOf(r *http.Request) net.Conn {
	c, _ := r.Context().Value(connKey{}).(net.Conn)
	return c
}
