package longpoll

import (
	"bytes"
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/watch"
)

// conn is a connection in the lot. Either a watch is served on it, and what it
// says is for its watcher to decide, or it is the client's turn to ask.
//
// As long as it is in the lot and no request of it is being served, one goroutine
// listens to the client (listen.go).
type conn struct {
	lot     *Lot
	net     net.Conn
	raw     syscall.RawConn // nil if net has none
	tls     *tlsconn.Conn   // net, if it is encrypted; with neither raw nor tls everything is written slowly
	remote  string          // its address, once it is known
	chunked bool            // HTTP/1.1; otherwise the end of the connection ends the body
	keep    bool            // another request may follow

	// Owned by the goroutine that listens.
	in       *buffer
	inErr    error
	readable func(fd uintptr) bool // c.readNow, made once

	// mu is held while something is written, but not by writeSlowly. It is
	// taken before a hub's lock.
	mu      sync.Mutex
	watcher *watch.Watcher // nil when it is the client's turn
	stream  bool
	slow    bool   // writeSlowly is at work and nobody else may write
	gone    bool   // the client has left, and nobody listens any more
	early   []byte // what came before the answer to the last request was complete

	// Guarded by lot.queue.mu.
	queued bool
	next   *conn
}

// newConn puts nc, which has been counted, into the lot.
func (l *Lot) newConn(nc net.Conn) *conn {
	c := &conn{lot: l, net: nc}
	c.readable = c.readNow
	c.tls, _ = nc.(*tlsconn.Conn)
	if sc, ok := nc.(syscall.Conn); ok {
		c.raw, _ = sc.SyscallConn()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conns[c] = struct{}{}
	return c
}

// takeOver takes r's connection from net/http when the head is written.
func (l *Lot) takeOver(w http.ResponseWriter, r *http.Request) (*conn, error) {
	client := http.NewResponseController(w)
	if r.ContentLength != 0 {
		w.Header().Set("Connection", "close") // some of the body may be unread
	}
	w.WriteHeader(http.StatusOK)
	if err := client.Flush(); err != nil {
		return nil, err
	}
	nc, rw, err := client.Hijack()
	if err != nil {
		l.config.Logger.Error().Err(err).Msg("a watch cannot wait")
		return nil, err
	}
	var early []byte
	if n := rw.Reader.Buffered(); n > 0 {
		early, _ = rw.Peek(n)
		early = bytes.Clone(early) // and not all of the buffer
	}
	if re := replayOf(nc); re != nil {
		nc, early = re.Conn, append(early, re.early...)
	}
	c := l.newConn(nc)
	c.remote = r.RemoteAddr
	c.chunked = r.ProtoAtLeast(1, 1)
	c.keep = c.chunked && !r.Close && r.ContentLength == 0
	if c.keep {
		c.early = early
	}
	return c, nil
}

// park begins a watch. What is in head goes before its events.
func (c *conn) park(head *buffer, watcher *watch.Watcher, stream bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if head == nil {
		head = takeBuffer()
	}
	defer head.release()
	c.watcher, c.stream = watcher, stream
	c.lot.watches.Add(1)
	if c.lot.closing.Load() { // end may have been here before
		watcher.Close()
	}
	c.lot.running.Add(1)
	go c.listen()
	c.deliverLocked(head)
}

// end ends the watch or, if there is none, makes whoever listens give up.
func (c *conn) end() {
	c.mu.Lock()
	w := c.watcher
	if w == nil {
		_ = c.net.SetReadDeadline(time.Unix(1, 0))
	}
	c.mu.Unlock()
	if w != nil {
		w.Close() // which wakes c: a sender ends the answer
	}
}

// close ends the connection. It may be called more than once.
func (c *conn) close() {
	_ = c.net.Close()
	c.lot.remove(c)
}

// answeredLocked is called when the answer is complete: it is the client's turn.
func (c *conn) answeredLocked() {
	c.watcher = nil
	c.lot.watches.Add(-1)
	switch {
	case !c.keep || c.gone || c.lot.closing.Load():
		c.close()
	case c.early != nil:
		_ = c.net.SetReadDeadline(time.Unix(1, 0)) // who listens has the next request already
	default:
		_ = c.net.SetReadDeadline(time.Now().Add(c.lot.config.IdleTimeout))
	}
}

// abandonLocked gives up a client that cannot be written to.
func (c *conn) abandonLocked() {
	if c.watcher != nil {
		c.watcher.Close()
		c.watcher = nil
		c.lot.watches.Add(-1)
	}
	c.close()
}

// recoverLocked keeps a panic to the connection it came from.
func (c *conn) recoverLocked() {
	cause := recover()
	if cause == nil {
		return
	}
	c.lot.config.Logger.Error().Interface("panic", cause).Bytes("stack", debug.Stack()).Msg("a watch panicked")
	c.abandonLocked()
}
