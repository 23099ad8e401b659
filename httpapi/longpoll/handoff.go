package longpoll

import (
	"net"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// handoffListener is the net.Listener through which connections pass from the pool to net/http.
type handoffListener struct {
	conns  chan net.Conn
	done   chan struct{} // closed by Close
	closed sync.Once
}

func newHandoffListener() *handoffListener {
	return &handoffListener{conns: make(chan net.Conn), done: make(chan struct{})}
}

func (h *handoffListener) Accept() (net.Conn, error) {
	select {
	case c := <-h.conns:
		return c, nil
	case <-h.done:
		return nil, net.ErrClosed
	}
}

func (h *handoffListener) Close() error {
	h.closed.Do(func() { close(h.done) })
	return nil
}

func (h *handoffListener) Addr() net.Addr { return &net.UnixAddr{Name: "parked", Net: "unix"} }

// handOff passes the connection to net/http, with the bytes already read from it.
func (c *conn) handOff(read []byte) {
	c.pool.remove(c)
	_ = c.net.SetReadDeadline(time.Time{}) // a new bufferedConn assumes no deadline
	bc := &bufferedConn{Conn: c.net, buffered: append([]byte(nil), read...), writeTimeout: c.pool.config.WriteTimeout}
	bc.direct.use(c.raw)
	select {
	case c.pool.handoff.conns <- httpserver.WithTLSState(bc, c.net):
	case <-c.pool.handoff.done:
		_ = c.net.Close()
	}
}

// bufferedConnOf unwraps nc to the bufferedConn that handOff made, or returns nil.
func bufferedConnOf(nc net.Conn) *bufferedConn {
	if wrapper, ok := nc.(interface{ Unwrap() net.Conn }); ok {
		nc = wrapper.Unwrap()
	}
	bc, _ := nc.(*bufferedConn)
	return bc
}
