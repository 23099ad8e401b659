package httpserver

import (
	"errors"
	"net"
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// rejectAmbiguousLength is middleware that rejects a request whose body has no clear end, and closes
// its connection.
func rejectAmbiguousLength(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.TransferEncoding) > 0 || !r.ProtoAtLeast(1, 1) {
			if c, ok := ConnOf(r).(Conn); ok {
				if cause := c.Lengths().fault(r); cause != "" {
					w.Header().Set("Connection", "close")
					reply.Reject(w, r, apierror.New(apierror.Malformed, cause))
					return
				}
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
