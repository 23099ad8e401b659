// Package rawsocket reads and writes sockets with system calls that bypass Go's scheduler. In a
// process that is mostly idle, an ordinary call wakes a second thread, which costs more than the call.
package rawsocket

import (
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
)

// IO reads and writes a connection with Receive and Transmit. It leaves deadlines that have passed, the end of the
// stream, failed writes and a full send buffer to the connection's own methods. The zero value leaves everything to them.
type IO struct {
	raw     syscall.RawConn
	in, out transfer
}

// transfer is one direction of an IO.
type transfer struct {
	mu  sync.Mutex
	p   []byte
	n   int
	err error
	try func(fd uintptr) (done bool) // made once, since a closure is an allocation
}

// Use sets the socket of the connection, which may be nil. d must not be copied afterwards.
func (d *IO) Use(raw syscall.RawConn) {
	d.raw = raw
	d.in.try = func(fd uintptr) bool {
		d.in.n, d.in.err = Receive(int(fd), d.in.p)
		return !errors.Is(d.in.err, syscall.EAGAIN)
	}
	d.out.try = func(fd uintptr) bool {
		d.out.n, d.out.err = Transmit(int(fd), d.out.p)
		return true
	}
}

// Read is c.Read.
func (d *IO) Read(c net.Conn, p []byte) (int, error) {
	if d.raw != nil && len(p) > 0 {
		switch n, err := d.in.run(d.raw.Read, p); {
		case n > 0:
			return n, nil
		case err != nil && !errors.Is(err, syscall.EINTR):
			// The kernel reports a reset only once, so c.Read would take it for a clean end.
			return 0, &net.OpError{Op: "read", Net: c.LocalAddr().Network(), Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError("read", err)}
		}
	}
	return c.Read(p)
}

// Write is c.Write.
func (d *IO) Write(c net.Conn, p []byte) (int, error) {
	sent := 0
	if d.raw != nil {
		if sent, _ = d.out.run(d.raw.Write, p); sent == len(p) {
			return sent, nil
		}
	}
	n, err := c.Write(p[sent:])
	return sent + n, err
}

// Wrap returns c with the Read and Write of an IO. Only a bare TCP connection is wrapped, because the
// socket below any other may carry different bytes.
func Wrap(c net.Conn) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, _ := tcp.SyscallConn() // after an error raw is nil, and IO falls back to the methods of c
	w := &wrapped{Conn: c}
	w.io.Use(raw)
	return w
}

type wrapped struct {
	net.Conn
	io IO
}

func (w *wrapped) Read(p []byte) (int, error)  { return w.io.Read(w.Conn, p) }
func (w *wrapped) Write(p []byte) (int, error) { return w.io.Write(w.Conn, p) }

// run returns how many bytes of p were moved, or the error of the system call. It returns neither if the
// connection is closed or its deadline has passed.
func (t *transfer) run(poll func(func(uintptr) bool) error, p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.p = p; poll(t.try) != nil {
		t.n, t.err = 0, nil
	}
	t.p = nil
	return max(t.n, 0), t.err
}
