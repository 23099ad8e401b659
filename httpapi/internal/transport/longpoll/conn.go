package longpoll

import (
	"bytes"
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/watch"
)

// conn is a connection in the pool. It either serves a watch or is idle, waiting for the next
// request. In both states one goroutine runs readLoop, except while a worker handles a request.
type conn struct {
	pool      *Pool
	net       net.Conn
	raw       syscall.RawConn // nil if net has none
	tls       *tlsconn.Conn   // net, if it is encrypted; without raw and tls, every write blocks
	remote    string          // the client's address; set at the first request
	chunked   bool            // HTTP/1.1; otherwise the end of the connection ends the body
	keepAlive bool            // another request may follow
	fresh     bool            // Config.Divert has yet to see the connection

	// Owned by readLoop: the results of readNow.
	in       *buffer
	inErr    error
	readable func(fd uintptr) bool // c.readNow, bound once to save an allocation

	// mu guards the fields below. It is held during non-blocking writes, but not during
	// those of writeBlocking.
	//
	// Lock order: conn.mu, then the locks of package watch, then sendQueue.mu or backlog.mu. Pool.mu is also
	// taken after conn.mu.
	mu           sync.Mutex
	watcher      *watch.Watcher  // nil while the connection is idle or suspended
	suspended    *suspension     // a request that waits without a watcher, or nil
	sampled      *sampling.Watch // registers watcher for samples; may be nil
	stream       bool
	blocked      bool   // writeBlocking is running and is the only writer
	disconnected bool   // the client has left and readLoop has ended
	pipelined    []byte // bytes received before the current response was complete

	// Guarded by pool.queue.mu.
	queued bool
	next   *conn
}

// newConn adds nc to the pool. The caller must have called reserve.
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

// hijack sends the response header and moves r's connection from net/http to the pool.
func (p *Pool) hijack(w http.ResponseWriter, r *http.Request) (*conn, error) {
	client := http.NewResponseController(w)
	if r.ContentLength != 0 {
		w.Header().Set("Connection", "close") // some of the body may be unread
	}
	w.WriteHeader(http.StatusOK)
	if err := client.Flush(); err != nil {
		return nil, err
	}
	return p.takeOver(client, r)
}

// takeOver moves r's connection from net/http to the pool.
func (p *Pool) takeOver(client *http.ResponseController, r *http.Request) (*conn, error) {
	nc, rw, err := client.Hijack()
	if err != nil {
		p.config.Logger.Error().Err(err).Msg("cannot take over the connection of a watch")
		return nil, err
	}
	var pipelined []byte
	if n := rw.Reader.Buffered(); n > 0 {
		pipelined, _ = rw.Peek(n)
		pipelined = bytes.Clone(pipelined) // do not keep net/http's buffer alive
	}
	nc, unread := clientconn.TakeBack(nc)
	c := p.newConn(nc)
	c.remote = r.RemoteAddr
	c.chunked = r.ProtoAtLeast(1, 1)
	c.keepAlive = c.chunked && !r.Close && r.ContentLength == 0
	if c.keepAlive {
		c.pipelined = append(pipelined, unread...)
	}
	return c, nil
}

// park starts serving a watch. head, if not nil, is sent before the events and then released.
func (c *conn) park(head *buffer, watcher *watch.Watcher, sampled *sampling.Watch, stream bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if head == nil {
		head = takeBuffer()
	}
	defer head.release()
	c.watcher, c.sampled, c.stream = watcher, sampled, stream
	c.count(1)
	if c.pool.closing.Load() { // Close may already have passed this connection
		watcher.Close()
	}
	c.pool.running.Add(1)
	go c.readLoop()
	c.deliverLocked(head)
}

// busyLocked reports whether a response is outstanding.
func (c *conn) busyLocked() bool { return c.watcher != nil || c.suspended != nil }

// count counts the connection's watch, or with the sign -1 its end.
func (c *conn) count(sign int) {
	if sign < 0 {
		c.sampled.Close()
		c.sampled = nil
	}
	if count := c.pool.config.Count; count != nil {
		count(c.remote, sign)
	}
}

// awaitRequest makes the connection idle after a response that was not parked.
func (c *conn) awaitRequest() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pool.closing.Load() { // Close may already have passed this connection
		c.close()
		return
	}
	_ = c.net.SetReadDeadline(time.Now().Add(c.pool.config.IdleTimeout))
	c.pool.running.Add(1)
	go c.readLoop()
}

// end ends the watch or, on an idle connection, interrupts readLoop.
func (c *conn) end() {
	c.mu.Lock()
	w := c.watcher
	if c.suspended != nil {
		c.suspended.Wake()
	} else if w == nil {
		_ = c.net.SetReadDeadline(time.Unix(1, 0))
	}
	c.mu.Unlock()
	if w != nil {
		w.Close() // wakes c, and a sender finishes the response
	}
}

// close closes the connection and removes it from the pool. It may be called more than once.
func (c *conn) close() {
	_ = c.net.Close()
	c.pool.remove(c)
}

// finishLocked is called when the response is complete. It closes the connection or makes it idle.
func (c *conn) finishLocked() {
	c.watcher, c.suspended = nil, nil
	c.count(-1)
	switch {
	case !c.keepAlive || c.disconnected || c.pool.closing.Load():
		c.close()
	case c.pipelined != nil:
		_ = c.net.SetReadDeadline(time.Unix(1, 0)) // interrupt readLoop: the next request is here
	default:
		_ = c.net.SetReadDeadline(time.Now().Add(c.pool.config.IdleTimeout))
	}
}

// abortLocked ends the watch and closes the connection, without finishing the response.
func (c *conn) abortLocked() {
	if c.watcher != nil {
		c.watcher.Close()
		c.watcher = nil
		c.count(-1)
	}
	c.close()
}

// recoverLocked recovers from a panic and aborts only this connection. It must be deferred.
func (c *conn) recoverLocked() {
	cause := recover()
	if cause == nil {
		return
	}
	c.pool.config.Logger.Error().Interface("panic", cause).Bytes("stack", debug.Stack()).Msg("a watch panicked")
	c.abortLocked()
}
