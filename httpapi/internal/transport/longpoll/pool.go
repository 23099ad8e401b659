package longpoll

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Config configures a Pool. All fields but Takes, Divert, Count and MaxArriving are required.
type Config struct {
	// Takes reports whether Handler will park or suspend a GET with wait=true, unless it responds at once. The pool
	// serves those requests itself, and leaves all others to net/http. Nil means none.
	Takes func(*http.Request) bool

	// Divert is offered each connection of Intercept after its first read, and may read on. Unless it takes
	// the connection, it returns all that has been read.
	Divert func(nc net.Conn, read []byte) (all []byte, taken bool)

	// Count is called with the client's address and 1 when a watch is parked, and with -1 when it ends. It must not block.
	Count func(remote string, sign int)

	// Handler serves the requests that the pool takes. Its ResponseWriter cannot flush.
	Handler http.Handler

	// Context is the parent of those requests' contexts.
	Context context.Context

	// Encode returns the wire form of an event.
	Encode func(*store.Event) []byte

	// WriteTimeout is how long a client may take to read one large event, or 64 KiB of small ones.
	// On the connections of Listener it limits every write that has no deadline.
	WriteTimeout time.Duration

	// MaxStalled is how many bytes may be buffered for all clients that do not read. Above it,
	// those that have stalled longest are disconnected before WriteTimeout.
	MaxStalled int64

	// MaxArriving is how many bytes the requests that have just arrived may take together. Further requests wait, so
	// it rejects none. 0 means no limit.
	MaxArriving int

	// HeaderTimeout is how long a connection may wait for its first request, and
	// IdleTimeout for each later one.
	HeaderTimeout, IdleTimeout time.Duration

	Logger zerolog.Logger
}

// Pool holds the connections of waiting watches. It is safe for concurrent use.
type Pool struct {
	config  Config
	handoff *clientconn.Listener
	closing atomic.Bool // set under mu

	// running counts the connections and the goroutines that serve them. Except in reserve, Add is
	// called only on behalf of something already counted, so it cannot race with Wait.
	running sync.WaitGroup

	mu    sync.Mutex // guards conns; taken after conn.mu
	conns map[*conn]struct{}

	gate    *gate
	queue   sendQueue
	backlog backlog
	resumes resumeQueue
	stalled stalledWrites
	workers *workers
}

// New returns an empty Pool. The caller must serve its Listener with an http.Server, and should
// wrap that server's other listeners with Intercept.
func New(c Config) *Pool {
	return &Pool{
		config:  c,
		handoff: clientconn.NewListener(),
		conns:   map[*conn]struct{}{},
		gate:    newGate(c.MaxArriving),
		queue:   sendQueue{idle: runtime.GOMAXPROCS(0)},
		backlog: backlog{queued: map[*conn]bool{}, idle: max(1, runtime.GOMAXPROCS(0)/2)},
		stalled: stalledWrites{limit: c.MaxStalled},
		workers: newWorkers(),
	}
}

// Listener returns the listener of the connections that the pool hands off to net/http.
func (p *Pool) Listener() net.Listener { return p.handoff }

// Intercept returns a listener that moves every connection of from into the pool; its Accept
// returns only errors. A connection that starts with a watch then never needs net/http's memory,
// which matters when thousands reconnect after a restart.
func (p *Pool) Intercept(from net.Listener) net.Listener { return &interceptListener{from, p} }

type interceptListener struct {
	net.Listener
	pool *Pool
}

func (l *interceptListener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if !l.pool.reserve() {
			_ = nc.Close()
			continue
		}
		_ = nc.SetReadDeadline(time.Now().Add(l.pool.config.HeaderTimeout)) // before newConn: Close may shorten it
		c := l.pool.newConn(nc)
		c.chunked, c.keepAlive = true, true // true of every plain watch
		c.fresh = l.pool.config.Divert != nil
		l.pool.running.Add(1)
		go c.readLoop()
	}
}

// Park responds to r with status 200, the headers of w, and the events of watcher: the first event
// or, if stream is set, all events until the client leaves or the watcher ends. It takes ownership
// of watcher. It does not wait for events, and the handler must return right after it.
func (p *Pool) Park(w http.ResponseWriter, r *http.Request, watcher *watch.Watcher, stream bool) {
	if own := responseWriterOf(w); own != nil {
		own.park(watcher, sampling.TakeWatch(w), stream)
		return
	}
	if !stream {
		if e, err := watcher.Poll(nil); e != nil || err != nil {
			watcher.Close()
			p.logFailure(err)
			p.respondNow(w, e)
			return
		}
	}
	if !p.reserve() {
		watcher.Close()
		p.respondNow(w, nil)
		return
	}
	c, err := p.hijack(w, r)
	if err != nil {
		watcher.Close()
		p.running.Done()
		return // the client is gone
	}
	c.park(nil, watcher, sampling.TakeWatch(w), stream)
}

var chunkedEncoding = []string{"chunked"}

// respondNow responds through net/http with e, or with an empty body if e is nil.
func (p *Pool) respondNow(w http.ResponseWriter, e *store.Event) {
	w.Header()["Transfer-Encoding"] = chunkedEncoding // otherwise net/http sets Content-Length
	w.WriteHeader(http.StatusOK)
	if e == nil {
		return
	}
	body := e.Encoded(p.config.Encode)
	if len(body) > batchBytes {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(p.config.WriteTimeout))
	}
	_, _ = w.Write(body) // fails only if the client is gone
}

// logFailure logs an unexpected error of a watcher.
func (p *Pool) logFailure(err error) {
	if err != nil && !errors.Is(err, watch.ErrEnded) {
		p.config.Logger.Warn().Err(err).Msg("a watch failed")
	}
}

// Close ends all watches, closes all connections and waits for their goroutines. If ctx ends first,
// it aborts the pending writes and returns ctx's error.
func (p *Pool) Close(ctx context.Context) error {
	p.mu.Lock()
	p.closing.Store(true)
	p.mu.Unlock()
	_ = p.handoff.Close()
	p.workers.release()
	for _, c := range p.all() {
		c.end()
	}
	done := make(chan struct{})
	go func() {
		p.running.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	for _, c := range p.all() {
		_ = c.net.Close()
	}
	<-done
	return ctx.Err()
}

// EndWatches ends the parked watches without an event. Their connections stay open, and suspended requests wait on.
func (p *Pool) EndWatches() {
	for _, c := range p.all() {
		c.mu.Lock()
		w := c.watcher
		c.mu.Unlock()
		if w != nil {
			w.Close() // wakes c, and a sender finishes the response
		}
	}
}

func (p *Pool) all() []*conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.conns))
}

// reserve counts a new connection in p.running. It reports false if the pool is closing.
func (p *Pool) reserve() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closing.Load() {
		return false
	}
	p.running.Add(1)
	return true
}

// remove takes c out of the pool. It may be called more than once.
func (p *Pool) remove(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.conns[c]; ok {
		delete(p.conns, c)
		p.running.Done()
	}
}
