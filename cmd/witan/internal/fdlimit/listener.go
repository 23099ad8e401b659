package fdlimit

import (
	"errors"
	"net"
	"sync"
	"syscall"
	"time"
)

// Slots bounds how many connections are open at once over several listeners.
// Whoever comes when all are taken waits in the kernel's queue: running out of
// file descriptors would hit raft and the store as well.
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
	onAccept func(*limitedConn)  // told of each connection, and of its end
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

// pollInterval is how often the limit is looked at while too few files may be open.
const pollInterval = 100 * time.Millisecond

// awaitFiles waits while the slots taken are more than the limit leaves for
// clients: it can be lowered under a running process, and raft and the store
// must have theirs. It reports false when the listener was closed.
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
	evicted bool // guarded by descriptors.mu
}

// SyscallConn lets a server write without waiting for the client.
func (c *limitedConn) SyscallConn() (syscall.RawConn, error) {
	sc, ok := c.Conn.(syscall.Conn)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	return sc.SyscallConn()
}

// CloseWrite lets a server say all it has to say to a client that still sends.
func (c *limitedConn) CloseWrite() error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.CloseWrite()
	}
	return errors.ErrUnsupported
}

// closeRead makes it look as if the client had nothing more to say.
func (c *limitedConn) closeRead() {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		_ = tcp.CloseRead() // or it is closed already
	}
}

// Close gives the slot back, once.
func (c *limitedConn) Close() error {
	err := c.Conn.Close()
	c.release()
	return err
}
