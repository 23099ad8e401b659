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
	pool      *Pool
	net       net.Conn
	raw       syscall.RawConn // nil if net has none
	tls       *tlsconn.Conn   // net, if it is encrypted; with neither raw nor tls everything is written slowly
	remote    string          // its address, once it is known
	chunked   bool            // HTTP/1.1; otherwise the end of the connection ends the body
	keepAlive bool            // another request may follow

	// Owned by the goroutine that listens.
	in       *buffer
	inErr    error
	readable func(fd uintptr) bool // c.readNow, made once

	// mu is held while something is written, but not by writeSlowly. It is
	// taken before a hub's lock.
	mu           sync.Mutex
	watcher      *watch.Watcher // nil when it is the client's turn
	stream       bool
	blocked      bool   // writeSlowly is at work and nobody else may write
	disconnected bool   // the client has left, and nobody listens any more
	pipelined    []byte // what came before the answer to the last request was complete

	// Guarded by lot.queue.mu.
	queued bool
	next   *conn
}

// newConn puts nc, which has been counted, into the lot.
func (p *Pool) newConn(nc net.Conn) *conn {
	c := &conn{pool: p, net: nc}
	c.readable = c.readNow
	c.tls, _ = nc.(*tlsconn.Conn)
	if sc, ok := nc.(syscall.Conn); ok {
		c.raw, _ = sc.SyscallConn()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns[c] = struct{}{}
	return c
}

// hijack takes r's connection from net/http when the head is written.
func (p *Pool) hijack(w http.ResponseWriter, r *http.Request) (*conn, error) {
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
		p.config.Logger.Error().Err(err).Msg("a watch cannot wait")
		return nil, err
	}
	var pipelined []byte
	if n := rw.Reader.Buffered(); n > 0 {
		pipelined, _ = rw.Peek(n)
		pipelined = bytes.Clone(pipelined) // and not all of the buffer
	}
	if bc := bufferedConnOf(nc); bc != nil {
		nc, pipelined = bc.Conn, append(pipelined, bc.buffered...)
	}
	c := p.newConn(nc)
	c.remote = r.RemoteAddr
	c.chunked = r.ProtoAtLeast(1, 1)
	c.keepAlive = c.chunked && !r.Close && r.ContentLength == 0
	if c.keepAlive {
		c.pipelined = pipelined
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
	c.pool.watches.Add(1)
	if c.pool.closing.Load() { // end may have been here before
		watcher.Close()
	}
	c.pool.running.Add(1)
	go c.readLoop()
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
	c.pool.remove(c)
}

// finishLocked is called when the answer is complete: it is the client's turn.
func (c *conn) finishLocked() {
	c.watcher = nil
	c.pool.watches.Add(-1)
	switch {
	case !c.keepAlive || c.disconnected || c.pool.closing.Load():
		c.close()
	case c.pipelined != nil:
		_ = c.net.SetReadDeadline(time.Unix(1, 0)) // who listens has the next request already
	default:
		_ = c.net.SetReadDeadline(time.Now().Add(c.pool.config.IdleTimeout))
	}
}

// abortLocked gives up a client that cannot be written to.
func (c *conn) abortLocked() {
	if c.watcher != nil {
		c.watcher.Close()
		c.watcher = nil
		c.pool.watches.Add(-1)
	}
	c.close()
}

// recoverLocked keeps a panic to the connection it came from.
func (c *conn) recoverLocked() {
	cause := recover()
	if cause == nil {
		return
	}
	c.pool.config.Logger.Error().Interface("panic", cause).Bytes("stack", debug.Stack()).Msg("a watch panicked")
	c.abortLocked()
}
