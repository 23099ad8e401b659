package tlsconn

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/wakeup"
)

const (
	// handshakeRecord is the first byte of a TLS connection. No HTTP method begins with it.
	handshakeRecord = 0x16

	// clientGrace is how long a client's handshake is protected from eviction. Without it, many
	// clients that reconnect together would evict each other forever. It covers a full set of
	// handshakes on a small machine. Peer ports have no grace: peers are few, and must get through
	// however many other connections wait.
	clientGrace = 3 * time.Second

	// A rejected connection is drained within these limits before it is closed.
	lingerTime  = time.Second
	lingerBytes = 64 << 10

	plainRejection = "HTTP/1.0 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n" +
		"this port speaks TLS; use https://\n"
)

// listener runs each handshake in a goroutine of its own.
type listener struct {
	net.Listener
	credentials *Credentials
	plain       bool

	ctx     context.Context // ended by Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	conns   chan net.Conn
	errs    chan error
	ended   wakeup.Signal // a handshake has ended

	mu         sync.Mutex
	handshakes list.List // of handshake, the oldest first
}

type handshake struct {
	conn  net.Conn
	began time.Time
}

// Listen returns a listener whose connections are those of inner that have
// completed a handshake, as *Conn. If plain is set, connections that do not
// begin with a handshake are returned as they are. It must be closed.
func (c *Credentials) Listen(inner net.Listener, plain bool) net.Listener {
	l := &listener{Listener: inner, credentials: c, plain: plain, conns: make(chan net.Conn), errs: make(chan error), ended: wakeup.New()}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.running.Go(l.run)
	return l
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case err := <-l.errs:
		return nil, err
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close also ends the unfinished handshakes.
func (l *listener) Close() error {
	l.cancel()
	err := l.Listener.Close()
	l.running.Wait()
	return err
}

func (l *listener) run() {
	for l.ctx.Err() == nil {
		conn, err := l.Listener.Accept()
		if err != nil {
			select {
			case l.errs <- err: // the server decides whether to pause or to close
			case <-l.ctx.Done():
			}
			continue
		}
		place := l.enter(conn)
		l.running.Go(func() { l.serve(conn, place) })
	}
}

// enter counts a handshake. While there are too many, it waits for one to end or to lose its grace. Further clients
// then wait in the kernel's queue, where they cost the process no memory.
func (l *listener) enter(conn net.Conn) *list.Element {
	for l.ctx.Err() == nil {
		grace := l.makeRoom()
		if grace <= 0 {
			break
		}
		select {
		case <-l.ended:
		case <-time.After(grace):
		case <-l.ctx.Done():
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.handshakes.PushBack(handshake{conn, time.Now()})
}

// makeRoom closes the oldest connection if there are too many. If that one is still protected, it returns for how long.
func (l *listener) makeRoom() (grace time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	config := &l.credentials.config
	if l.handshakes.Len() < config.MaxHandshakes {
		return 0
	}
	oldest := l.handshakes.Front().Value.(handshake)
	grace = clientGrace - time.Since(oldest.began)
	if grace > 0 && !config.Peers {
		return grace
	}
	l.handshakes.Remove(l.handshakes.Front())
	_ = oldest.conn.Close()
	return 0
}

// serve passes a connection on to Accept, or closes it.
func (l *listener) serve(conn net.Conn, place *list.Element) {
	ctx, cancel := context.WithTimeout(l.ctx, l.credentials.config.HandshakeTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	ready, err := l.establish(ctx, conn)
	stop()
	l.mu.Lock()
	l.handshakes.Remove(place)
	l.mu.Unlock()
	l.ended.Wake()
	if err != nil {
		_ = conn.Close()
		return
	}
	select {
	case l.conns <- ready:
	case <-l.ctx.Done():
		_ = ready.Close()
	}
}

func (l *listener) establish(ctx context.Context, conn net.Conn) (net.Conn, error) {
	s, err := newSocket(conn)
	if err != nil {
		return nil, err
	}
	switch first, err := s.peek(); {
	case err != nil:
		return nil, err // not logged: load balancers connect and leave
	case first != handshakeRecord && l.plain:
		return conn, nil
	}
	secure, err := l.credentials.server(ctx, s)
	if err != nil {
		reject(conn, err)
		return nil, err
	}
	return secure, nil
}

// reject lets the other side read why the handshake failed. Closing a socket
// with unread bytes resets it, and the reset can overtake the reason.
func reject(conn net.Conn, err error) {
	_ = conn.SetDeadline(time.Now().Add(lingerTime))
	if header, ok := errors.AsType[tls.RecordHeaderError](err); ok && header.Conn != nil {
		_, _ = io.WriteString(conn, plainRejection)
	}
	if half, ok := conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
	_, _ = io.CopyN(io.Discard, conn, lingerBytes)
}
