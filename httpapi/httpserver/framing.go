package httpserver

import (
	"bytes"
	"errors"
	"net"
	"net/http"
	"sync/atomic"

	"github.com/witan-kv/witan/store"
)

// LengthCounter detects requests that have both Content-Length and Transfer-Encoding. They allow
// request smuggling: a proxy in front of the server may use the other header to find the end of the
// body. net/http silently drops Content-Length from such a request, so the counter looks for that
// header in the raw bytes of the connection.
type LengthCounter struct {
	read    atomic.Int64 // Content-Length lines read, including those of pipelined requests
	served  int64        // requests served that had a Content-Length
	matched int          // bytes of lengthName that the current line matches, or -1
}

const lengthName = "content-length:"

// Scan must be called with all bytes that are read from the connection, in order.
func (l *LengthCounter) Scan(p []byte) {
	for len(p) > 0 {
		if l.matched < 0 {
			i := bytes.IndexByte(p, '\n')
			if i < 0 {
				return
			}
			p, l.matched = p[i+1:], 0
			continue
		}
		if p[0]|0x20 != lengthName[l.matched] {
			l.matched = -1 // p[0] may be the line's end
			continue
		}
		if l.matched++; l.matched == len(lengthName) {
			l.read.Add(1)
			l.matched = -1
		}
		p = p[1:]
	}
}

// isAmbiguous reports whether r has both headers. It must be called once for each request that has
// either. A false positive is possible if a chunked request is pipelined with one that has a
// Content-Length, or if a body contains such a line.
func (l *LengthCounter) isAmbiguous(r *http.Request) bool {
	if len(r.TransferEncoding) == 0 {
		l.served++
		return false
	}
	return l.read.Load() > l.served
}

// refuseAmbiguousLength is middleware that refuses a request with both Content-Length and
// Transfer-Encoding, and closes its connection.
func refuseAmbiguousLength(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.TransferEncoding) > 0 || r.Header["Content-Length"] != nil {
			if c, ok := ConnOf(r).(Conn); ok && c.Lengths().isAmbiguous(r) {
				w.Header().Set("Connection", "close")
				WriteError(w, http.StatusBadRequest, &store.Error{
					Code: store.CodeInvalidForm, Cause: "the request has both Content-Length and Transfer-Encoding; send one of them",
				})
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// CountLengths wraps the connections of l so that they implement Conn.
func CountLengths(l net.Listener) net.Listener { return &countingListener{l} }

type countingListener struct{ net.Listener }

func (l *countingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return WithTLSState(&countingConn{Conn: c}, c), nil
}

type countingConn struct {
	net.Conn
	lengths LengthCounter
}

func (c *countingConn) Lengths() *LengthCounter { return &c.lengths }

func (c *countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.lengths.Scan(p[:n])
	return n, err
}

// CloseWrite half-closes the connection. net/http uses it so that a client that is still sending
// can read the response.
func (c *countingConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
