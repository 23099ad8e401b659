package longpoll

import (
	"net/http"
	"runtime/debug"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/watch"
)

// continuation is the rest of a suspended request. Its methods are never called concurrently.
type continuation interface {
	// Resume either responds and reports true, or arranges for waker to be woken. It may block, and must tolerate
	// needless calls. waker is the same in every call.
	Resume(w http.ResponseWriter, waker watch.Waker) (done bool)

	// Close is called once, after the response or when the client has left.
	Close()
}

// Suspend parks a request without sending anything, and soon calls next.Resume. The response will have the headers
// of w. The handler must return right after it. If Suspend reports false, it has done nothing.
func (p *Pool) Suspend(w http.ResponseWriter, r *http.Request, next continuation) bool {
	s := &suspension{next: next}
	for name, values := range w.Header() {
		s.header = append(s.header, field{name, values})
	}
	c := p.connOf(w, r)
	if c == nil {
		return false
	}
	s.conn = c
	_ = c.net.SetReadDeadline(time.Time{}) // the continuation limits the wait
	c.mu.Lock()
	defer c.mu.Unlock()
	c.suspended = s
	c.sampled = sampling.TakeWatch(w)
	c.count(1)
	p.running.Add(1)
	go c.readLoop()
	s.Wake()
	return true
}

// connOf takes the connection of a request away from its handler, or returns nil.
func (p *Pool) connOf(w http.ResponseWriter, r *http.Request) *conn {
	if own := responseWriterOf(w); own != nil {
		own.parked = true
		return own.conn
	}
	if !p.reserve() {
		return nil
	}
	c, err := p.takeOver(http.NewResponseController(w), r)
	if err != nil {
		p.running.Done()
	}
	return c
}

// suspension is a suspended request.
type suspension struct {
	conn   *conn
	next   continuation
	header []field // smaller than a map

	// Guarded by resumeQueue.mu.
	scheduled bool // it is queued, running or finished
	woken     bool // since it last began to run
}

type field struct {
	name   string
	values []string
}

// One change wakes thousands of requests, and a goroutine for each would take the memory that parking has saved. So
// only maxResumers run at a time. One that blocks, on a slow client or a lost quorum, is replaced after resumePatience.
const (
	maxResumers    = 256
	resumePatience = 100 * time.Millisecond
)

// resumeQueue is a FIFO of the suspensions that were woken. No other lock is taken under its own.
type resumeQueue struct {
	mu       sync.Mutex
	waiting  []*suspension
	resumers int
}

// Wake implements watch.Waker.
func (s *suspension) Wake() {
	p := s.conn.pool
	q := &p.resumes
	q.mu.Lock()
	defer q.mu.Unlock()
	s.woken = true
	if s.scheduled {
		return
	}
	s.scheduled = true
	p.running.Add(1) // until run returns
	q.waiting = append(q.waiting, s)
	if q.resumers < maxResumers {
		q.resumers++
		go q.drain()
	}
}

// drain runs suspensions until the queue is empty, or until another goroutine has replaced this one.
func (q *resumeQueue) drain() {
	for s := q.take(); s != nil; s = q.take() {
		replacement := time.AfterFunc(resumePatience, q.drain)
		s.run()
		if !replacement.Stop() {
			return
		}
	}
}

// take returns the next suspension. After nil, the caller counts as stopped.
func (q *resumeQueue) take() *suspension {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		q.resumers--
		return nil
	}
	s := q.waiting[0]
	q.waiting[0] = nil
	q.waiting = q.waiting[1:]
	s.woken = false
	return s
}

// run resumes the request once, and then finishes it or lets it wait again.
func (s *suspension) run() {
	c := s.conn
	defer c.pool.running.Done()
	waits, reusable := s.resume()
	if waits {
		if s.unschedule() {
			s.Wake()
		}
		return
	}
	s.next.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !reusable {
		c.keepAlive = false
		c.pipelined = nil
	}
	c.finishLocked()
}

// unschedule lets Wake queue s again, and reports whether it was woken while it ran.
func (s *suspension) unschedule() (woken bool) {
	q := &s.conn.pool.resumes
	q.mu.Lock()
	defer q.mu.Unlock()
	s.scheduled = false
	return s.woken
}

// resume reports whether the request goes on waiting, and otherwise whether its connection can serve another.
func (s *suspension) resume() (waits, reusable bool) {
	c := s.conn
	defer func() {
		if cause := recover(); cause != nil {
			c.pool.config.Logger.Error().Interface("panic", cause).Bytes("stack", debug.Stack()).Msg("a watch panicked")
		}
	}()
	c.mu.Lock()
	gone := c.disconnected
	c.mu.Unlock()
	if gone {
		return false, false
	}
	w := &responseWriter{conn: c, header: make(http.Header, len(s.header))}
	for _, f := range s.header {
		w.header[f.name] = f.values
	}
	closing := c.pool.closing.Load()
	if closing || !c.keepAlive {
		w.header.Set("Connection", "close")
	}
	if !s.next.Resume(w, s) {
		return !closing, false
	}
	c.sampled.AddBytes(w.written)
	return false, w.send() == nil && w.header.Get("Connection") != "close"
}
