package clientconn

import (
	"errors"
	"net"
	"sync"
	"syscall"
)

// directIO reads and writes a connection with Receive and Transmit, which cost
// less than its own methods. It leaves errors, the end of the stream and a full
// send buffer to those methods, so only a reset differs: it reads as io.EOF. The zero value
// leaves everything to them.
type directIO struct {
	raw     syscall.RawConn
	in, out transfer
}

// transfer is one direction of a directIO.
type transfer struct {
	mu  sync.Mutex
	p   []byte
	n   int
	try func(fd uintptr) (done bool) // made once, since a closure is an allocation
}

func (d *directIO) use(raw syscall.RawConn) {
	d.raw = raw
	d.in.try = func(fd uintptr) bool {
		var err error
		d.in.n, err = Receive(int(fd), d.in.p)
		return !errors.Is(err, syscall.EAGAIN)
	}
	d.out.try = func(fd uintptr) bool {
		d.out.n, _ = Transmit(int(fd), d.out.p)
		return true
	}
}

func (d *directIO) read(c net.Conn, p []byte) (int, error) {
	if d.raw != nil && len(p) > 0 {
		if n := d.in.run(d.raw.Read, p); n > 0 {
			return n, nil
		}
	}
	return c.Read(p)
}

func (d *directIO) write(c net.Conn, p []byte) (int, error) {
	sent := 0
	if d.raw != nil {
		if sent = d.out.run(d.raw.Write, p); sent == len(p) {
			return sent, nil
		}
	}
	n, err := c.Write(p[sent:])
	return sent + n, err
}

// run returns how many bytes of p were moved; 0 after an error.
func (t *transfer) run(poll func(func(uintptr) bool) error, p []byte) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.p, t.n = p, 0
	_ = poll(t.try) // the caller falls back to net.Conn, which reports the error
	t.p = nil
	return max(t.n, 0)
}
