package httpserver

import (
	"bytes"
	"errors"
	"net"
	"net/http"
	"sync/atomic"

	"github.com/witan-kv/witan/store"
)

// LengthCounter counts the lines that begin with Content-Length in what net/http
// reads of a connection. net/http takes a request that has such a header beside a
// Transfer-Encoding, forgets the first, and tells nobody. A proxy in front of us
// that goes by the other one would take the rest of the body for the next
// request, or that for a body.
type LengthCounter struct {
	read    atomic.Int64 // lines so far; requests may be read ahead of their turn
	served  int64        // of those, how many were in the headers of requests served so far
	matched int          // bytes of the current line that are as in lengthName, or -1
}

const lengthName = "content-length:"

// Scan looks at the next bytes of the connection.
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

// isAmbiguous reports whether r, which came over the connection, has a Content-Length
// beside its Transfer-Encoding. It has to be asked for each request, once. It may say
// yes wrongly where requests with such headers, or bodies with such lines, surround a
// chunked one.
func (l *LengthCounter) isAmbiguous(r *http.Request) bool {
	if len(r.TransferEncoding) == 0 {
		l.served++
		return false
	}
	return l.read.Load() > l.served
}

// refuseAmbiguousLength refuses requests whose end is told in two ways, and ends
// their connections.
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

// CountLengths returns l with connections that count. It is for servers whose
// connections do not do so themselves.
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

// CloseWrite lets net/http say all it has to say to a client that still sends.
func (c *countingConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
