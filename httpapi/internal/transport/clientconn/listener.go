package clientconn

import (
	"bytes"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// Listener is the net.Listener through which connections pass to net/http, or to grpc-go.
type Listener struct {
	conns  chan net.Conn
	done   chan struct{} // closed by Close
	closed sync.Once
}

// NewListener returns a Listener, which a server must serve.
func NewListener() *Listener {
	return &Listener{conns: make(chan net.Conn), done: make(chan struct{})}
}

// Accept implements net.Listener.
func (h *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-h.conns:
		return c, nil
	case <-h.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (h *Listener) Close() error {
	h.closed.Do(func() { close(h.done) })
	return nil
}

// Addr implements net.Listener.
func (h *Listener) Addr() net.Addr { return &net.UnixAddr{Name: "parked", Net: "unix"} }

// HandOff passes nc to net/http, with a copy of the bytes that were already read from it. raw is
// its socket, or nil. writeTimeout limits the writes that have no deadline. After Close, HandOff
// closes nc. responded, if not nil, is called at each write and when nc is closed.
func (h *Listener) HandOff(nc net.Conn, raw syscall.RawConn, read []byte, writeTimeout time.Duration, responded func()) {
	_ = nc.SetReadDeadline(time.Time{}) // a new bufferedConn assumes no deadline
	bc := &bufferedConn{Conn: nc, buffered: bytes.Clone(read), writeTimeout: writeTimeout, responded: responded}
	bc.direct.Use(raw)
	h.Pass(httpserver.WithTLSState(bc, nc))
}

// Pass makes Accept return nc as it is. After Close, it closes nc.
func (h *Listener) Pass(nc net.Conn) {
	select {
	case h.conns <- nc:
	case <-h.done:
		_ = nc.Close()
	}
}

// TakeBack undoes HandOff for a connection that was hijacked. unread is what has been read from it
// and not yet given to net/http.
func TakeBack(hijacked net.Conn) (nc net.Conn, unread []byte) {
	bc := bufferedConnOf(hijacked)
	if bc == nil {
		return hijacked, nil
	}
	bc.monitor.close()
	return bc.Conn, bc.buffered
}

// bufferedConnOf unwraps nc to the bufferedConn that HandOff made, or returns nil.
func bufferedConnOf(nc net.Conn) *bufferedConn {
	if wrapper, ok := nc.(interface{ Unwrap() net.Conn }); ok {
		nc = wrapper.Unwrap()
	}
	bc, _ := nc.(*bufferedConn)
	return bc
}
