package fdlimit

import (
	"errors"
	"net"
	"sync"
	"syscall"
	"time"
)

// Slots is a semaphore that limits the open connections of several listeners; its capacity is the
// limit. When all slots are taken, new clients wait in the kernel's accept queue.
type Slots chan struct{}

// Listen returns a listener in which each open connection, and each waiting Accept, holds a slot.
func (s Slots) Listen(l net.Listener) net.Listener { return s.wrap(l) }

func (s Slots) wrap(l net.Listener) *limitedListener {
	return &limitedListener{
		Listener: l, slots: s, files: Max, done: make(chan struct{}),
		reserved: func() int { return Reserved },
		onAccept: func(*limitedConn) {}, onClose: func(*limitedConn) {},
	}
}

type limitedListener struct {
	net.Listener
	slots    Slots
	files    func() (int, error) // how many may be open now
	reserved func() int          // how many of them are not for clients
	onAccept func(*limitedConn)
	onClose  func(*limitedConn)
	done     chan struct{} // closed by Close
	closed   sync.Once
}

// Accept waits for a free slot, then for a connection.
func (l *limitedListener) Accept() (net.Conn, error) {
	select {
	case l.slots <- struct{}{}:
	case <-l.done:
		return nil, net.ErrClosed
	}
	if !l.awaitFiles() {
		<-l.slots
		return nil, net.ErrClosed
	}
	conn, err := l.Listener.Accept()
	if err != nil {
		<-l.slots
		return nil, err
	}
	c := &limitedConn{Conn: conn}
	c.release = sync.OnceFunc(func() {
		l.onClose(c)
		<-l.slots
	})
	l.onAccept(c)
	return c, nil
}

// pollInterval is the time between two checks in awaitFiles.
const pollInterval = 100 * time.Millisecond

// awaitFiles waits while more slots are taken than the file limit leaves for clients. The limit can
// be lowered while the process runs. It returns false if the listener was closed.
func (l *limitedListener) awaitFiles() bool {
	for {
		if files, err := l.files(); err != nil || len(l.slots) <= files-l.reserved() {
			return true
		}
		select {
		case <-l.done:
			return false
		case <-time.After(pollInterval):
		}
	}
}

// Close also ends an Accept that waits for a slot.
func (l *limitedListener) Close() error {
	l.closed.Do(func() { close(l.done) })
	return l.Listener.Close()
}

type limitedConn struct {
	net.Conn
	release func()
	evicted bool // guarded by Budget.mu
}

// SyscallConn exposes the socket, which the server needs for non-blocking writes.
func (c *limitedConn) SyscallConn() (syscall.RawConn, error) {
	sc, ok := c.Conn.(syscall.Conn)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	return sc.SyscallConn()
}

// halfCloser is a connection of TCP or of a Unix socket.
type halfCloser interface {
	CloseRead() error
	CloseWrite() error
}

// CloseWrite half-closes the connection, so that a client that is still sending gets the whole
// response.
func (c *limitedConn) CloseWrite() error {
	if half, ok := c.Conn.(halfCloser); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// closeRead makes reads return EOF.
func (c *limitedConn) closeRead() {
	if half, ok := c.Conn.(halfCloser); ok {
		_ = half.CloseRead() // fails if the connection is closed
	}
}

// Close closes the connection. The first call releases its slot.
func (c *limitedConn) Close() error {
	err := c.Conn.Close()
	c.release()
	return err
}
