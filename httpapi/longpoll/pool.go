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

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Config is what a Lot needs to know. All of it must be set.
type Config struct {
	// Handler serves the requests that come on parked connections. It must be
	// free of effects for a GET that it does not park, which is served twice.
	Handler http.Handler

	// Context is the parent of those requests' contexts.
	Context context.Context

	// Encode returns an event as it is sent.
	Encode func(*store.Event) []byte

	// WriteTimeout is how long a client may take over one event or, if they
	// are small, over 64 KiB of them. On the connections of Listener it
	// limits every write that has no deadline.
	WriteTimeout time.Duration

	// MaxStalled is how many bytes may be kept for clients that do not take what
	// is sent to them. Those beyond it do not have all of WriteTimeout.
	MaxStalled int64

	// HeaderTimeout is how long a new connection may stay without a request,
	// IdleTimeout how long one that has had its answer.
	HeaderTimeout, IdleTimeout time.Duration

	Logger zerolog.Logger
}

// Pool keeps the connections of watches that wait. Its methods may be called
// from many goroutines at once.
type Pool struct {
	config  Config
	handoff *handoffListener
	closing atomic.Bool  // set under mu
	watches atomic.Int64 // connections that have a watcher

	// running counts the connections and the goroutines that serve them. Only
	// who is counted already adds to it, but for enter.
	running sync.WaitGroup

	mu    sync.Mutex // taken after conn.mu where both are held
	conns map[*conn]struct{}

	queue   sendQueue
	stalled stalledWrites
	workers *workers
}

// New returns an empty Lot. An http.Server has to serve its Listener and, to
// be of most use, what it listens on through Admit.
func New(c Config) *Pool {
	return &Pool{
		config:  c,
		handoff: newHandoffListener(),
		conns:   map[*conn]struct{}{},
		queue:   sendQueue{idle: runtime.GOMAXPROCS(0)},
		stalled: stalledWrites{limit: c.MaxStalled},
		workers: newWorkers(),
	}
}

// Watches returns how many watches are open in the lot.
func (p *Pool) Watches() int { return int(p.watches.Load()) }

// Listener returns the connections whose next request is not for the lot.
func (p *Pool) Listener() net.Listener { return p.handoff }

// Intercept returns a listener that lets the connections of from into the lot,
// and returns none but its errors. Those who begin with a watch, thousands of
// them perhaps at once after a restart, so never cost what net/http needs.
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
		_ = nc.SetReadDeadline(time.Now().Add(l.pool.config.HeaderTimeout)) // before Close may shorten it
		c := l.pool.newConn(nc)
		c.chunked, c.keepAlive = true, true // as far as requests are served here
		l.pool.running.Add(1)
		go c.readLoop()
	}
}

// Park answers r with status 200, the headers that w has, and the events of
// watcher: with one event or, if stream is set, with all until the client goes
// or the watcher is ended. It closes the watcher. It returns at once, usually
// before any event has come; the handler must return then, too.
func (p *Pool) Park(w http.ResponseWriter, r *http.Request, watcher *watch.Watcher, stream bool) {
	if trial := trialWriterOf(w); trial != nil {
		trial.park(watcher, stream)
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
	c.park(nil, watcher, stream)
}

var chunkedEncoding = []string{"chunked"}

// respondNow answers with e, or with nothing if it is nil, and leaves the
// connection where it is.
func (p *Pool) respondNow(w http.ResponseWriter, e *store.Event) {
	w.Header()["Transfer-Encoding"] = chunkedEncoding // or net/http would count
	w.WriteHeader(http.StatusOK)
	if e == nil {
		return
	}
	body := e.Encoded(p.config.Encode)
	if len(body) > batchBytes {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(p.config.WriteTimeout))
	}
	_, _ = w.Write(body) // a client that is gone is of no interest
}

// logFailure says why a watch ends, unless that is to be expected.
func (p *Pool) logFailure(err error) {
	if err != nil && !errors.Is(err, watch.ErrEnded) {
		p.config.Logger.Warn().Err(err).Msg("a watch failed")
	}
}

// Close ends all watches, closes their connections and waits until that is
// done. When ctx ends first, what is left is cut off and the error is ctx's.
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

func (p *Pool) all() []*conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.conns))
}

// reserve counts one more connection, if the lot is still open.
func (p *Pool) reserve() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closing.Load() {
		return false
	}
	p.running.Add(1)
	return true
}

// remove takes c off the lot. Nothing happens the second time.
func (p *Pool) remove(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.conns[c]; ok {
		delete(p.conns, c)
		p.running.Done()
	}
}
