package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
)

// port is a TCP listener with the schemes that are served on it.
type port struct {
	net.Listener
	cluster.Port
}

// withTLS returns l, which wraps p, with TLS if p serves https.
func (p port) withTLS(l net.Listener, cr *credentials) net.Listener {
	if !p.HTTPS {
		return l
	}
	return cr.clients.Listen(l, p.HTTP)
}

// announce logs the URLs that the port serves.
func (p port) announce(log zerolog.Logger) {
	if p.HTTPS {
		log.Info().Msgf("ready to serve client requests on https://%s", p.Addr())
	}
	if p.HTTP {
		log.Info().Msgf("ready to serve client requests on http://%s", p.Addr())
	}
}

// listen opens a listener for each address that a flag lists. It closes those it has opened when a
// later one fails.
func listen(ctx context.Context, flag string, urls []string) (listeners []port, err error) {
	defer func() {
		if err != nil {
			for _, l := range listeners {
				_ = l.Close()
			}
			listeners = nil
		}
	}()
	lc := net.ListenConfig{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 30 * time.Second}}
	ports, err := cluster.Ports(urls)
	if err != nil {
		return nil, err
	}
	for _, p := range ports {
		l, err := lc.Listen(ctx, "tcp", p.Address)
		if err != nil {
			return listeners, fmt.Errorf("--%s: %s: %w", flag, p.URL, err)
		}
		listeners = append(listeners, port{l, p})
	}
	return listeners, nil
}

// slots bounds how many connections are open at once over several listeners.
// Whoever comes when all are taken waits in the kernel's queue: running out of
// file descriptors would hit raft and the store as well.
type slots chan struct{}

// limit returns l with its connections counted against the slots.
func (s slots) limit(l net.Listener) *limitedListener {
	return &limitedListener{
		Listener: l, slots: s, files: fileLimit, done: make(chan struct{}),
		reserved: func() int { return reservedFiles },
		came:     func(*limitedConn) {}, left: func(*limitedConn) {},
	}
}

type limitedListener struct {
	net.Listener
	slots    slots
	files    func() (int, error) // how many may be open now
	reserved func() int          // how many of them are not for clients
	came     func(*limitedConn)  // told of each connection, and of its end
	left     func(*limitedConn)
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
		l.left(c)
		<-l.slots
	})
	l.came(c)
	return c, nil
}

// scarcePause is how often the limit is looked at while too few files may be open.
const scarcePause = 100 * time.Millisecond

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
		case <-time.After(scarcePause):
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
	ended   bool // guarded by descriptors.mu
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
