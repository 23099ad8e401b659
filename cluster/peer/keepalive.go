package peer

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/util/beat"
)

// If a host or a middlebox forgets a connection, TCP retransmits for a quarter of an hour before it
// reports an error. After a long partition, the next retransmission is as far away as the partition
// was long. So the receiver of a raft connection sends a keepalive byte while data arrives, and a
// sender that gets none reconnects. Any byte counts as data, because a large frame may take long.
const (
	headerKeepalive   = "X-Witan-Pulse" // asked for by the sender and confirmed by the receiver
	keepaliveInterval = time.Second
	keepaliveTimeout  = keepaliveInterval + 2500*time.Millisecond // the rest is above the round trip of any network on which raft can work
)

// keepaliveConn is the receiver's end of a connection. It sends a keepalive shortly after data
// arrives.
type keepaliveConn struct {
	net.Conn
	due atomic.Bool
}

func (p *keepaliveConn) Read(b []byte) (int, error) {
	n, err := p.Conn.Read(b)
	if n > 0 && p.due.CompareAndSwap(false, true) {
		time.AfterFunc(beat.Until(keepaliveInterval), p.send)
	}
	return n, err
}

func (p *keepaliveConn) send() {
	p.due.Store(false)
	_, _ = p.Write([]byte{1}) // Read reports a broken connection
}

// link is the sender's end of a connection, with a goroutine that reads from it to notice its end.
// Otherwise the first message after a restart of the other member would be lost. Between two
// followers, that message is the vote that a new leader needs.
type link struct {
	net.Conn
	keepalives bool
	gone       chan struct{} // closed when the other side has closed or is silent

	mu      sync.Mutex
	waiting bool // data was sent since the last keepalive
	writing bool // a frame is on its way, so more keepalives are due
}

// newLink starts a link. observe gets nil for each keepalive, and at last the error that ends the link.
func newLink(conn net.Conn, keepalives bool, observe func(error)) *link {
	l := &link{Conn: conn, keepalives: keepalives, gone: make(chan struct{})}
	go l.listen(observe)
	return l
}

func (l *link) listen(observe func(error)) {
	defer close(l.gone)
	defer l.Conn.Close()
	var b [64]byte
	for {
		_, err := l.Read(b[:]) // returns when either side closes
		if err == nil && !l.keepalives {
			err = errors.New("peer: unexpected data from the receiver")
		}
		if observe(err); err != nil {
			return
		}
		l.gotKeepalive()
	}
}

// send writes a frame. That may take any time while keepalives come; without them, listen ends it.
func (l *link) send(frame []byte) error {
	if !l.keepalives {
		_, err := patientWriter{l.Conn, l.SetWriteDeadline}.Write(frame)
		return err
	}
	l.setWriting(true)
	defer l.setWriting(false)
	_, err := l.Write(frame)
	return err
}

// setWriting starts the wait for a keepalive with a write, unless one is running.
func (l *link) setWriting(writing bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writing = writing; writing && !l.waiting {
		l.waiting = true
		_ = l.SetReadDeadline(time.Now().Add(keepaliveTimeout)) // Read reports a closed connection
	}
}

// gotKeepalive ends the wait, or during a write begins it anew. The keepalive may be for data before the
// latest frame; in that case the next frame starts a new wait.
func (l *link) gotKeepalive() {
	l.mu.Lock()
	defer l.mu.Unlock()
	var deadline time.Time
	if l.waiting = l.writing; l.waiting {
		deadline = time.Now().Add(keepaliveTimeout)
	}
	_ = l.SetReadDeadline(deadline)
}

func (l *link) alive() bool {
	select {
	case <-l.gone:
		return false
	default:
		return true
	}
}

// close ends the link and its goroutine.
func (l *link) close() {
	l.Close()
	<-l.gone
}
