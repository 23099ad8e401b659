package longpoll

import (
	"net"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// handover is a net.Listener of connections whose next request is not for the lot.
type handover struct {
	conns  chan net.Conn
	done   chan struct{} // closed by Close
	closed sync.Once
}

func newHandover() *handover {
	return &handover{conns: make(chan net.Conn), done: make(chan struct{})}
}

func (h *handover) Accept() (net.Conn, error) {
	select {
	case c := <-h.conns:
		return c, nil
	case <-h.done:
		return nil, net.ErrClosed
	}
}

func (h *handover) Close() error {
	h.closed.Do(func() { close(h.done) })
	return nil
}

func (h *handover) Addr() net.Addr { return &net.UnixAddr{Name: "parked", Net: "unix"} }

// handOver gives the connection away, with what has been read of its next request.
func (c *conn) handOver(read []byte) {
	c.lot.remove(c)
	_ = c.net.SetReadDeadline(time.Time{}) // a replay begins without
	re := &replay{Conn: c.net, early: append([]byte(nil), read...), writeTimeout: c.lot.config.WriteTimeout}
	re.direct.use(c.raw)
	select {
	case c.lot.handover.conns <- httpserver.WithTLSState(re, c.net):
	case <-c.lot.handover.done:
		_ = c.net.Close()
	}
}

// replayOf returns the replay that handOver gave to net/http as nc, nil if it did not.
func replayOf(nc net.Conn) *replay {
	if wrapper, ok := nc.(interface{ Unwrap() net.Conn }); ok {
		nc = wrapper.Unwrap()
	}
	re, _ := nc.(*replay)
	return re
}
