package longpoll

import (
	"container/list"
	"runtime"
	"sync"
)

// backlog holds the connections whose watchers lag (watch.Watcher.Lagging). They take turns on at
// most half of the processors, apart from the sendQueue, so that live events never wait for history.
//
// Its lock is the last in the lock order; see conn.mu.
type backlog struct {
	mu     sync.Mutex
	order  list.List // of *conn
	queued map[*conn]bool
	idle   int // how many more readers may start
}

// deferLocked puts c into the backlog, and starts a reader unless all are running. A long poll needs
// only one event, and goes before the streams.
func (c *conn) deferLocked() {
	q := &c.pool.backlog
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.queued[c] {
		return
	}
	q.queued[c] = true
	if c.stream {
		q.order.PushBack(c)
	} else {
		q.order.PushFront(c)
	}
	if q.idle > 0 {
		q.idle--
		c.pool.running.Go(c.pool.readBacklog)
	}
}

// take returns the next connection. If there is none, the calling reader counts as stopped.
func (q *backlog) take() *conn {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.order.Len() == 0 {
		q.idle++
		return nil
	}
	c := q.order.Remove(q.order.Front()).(*conn)
	delete(q.queued, c)
	return c
}

// readBacklog gives each connection one write at a time, until the backlog is empty.
func (p *Pool) readBacklog() {
	b := takeBuffer()
	defer b.release()
	for c := p.backlog.take(); c != nil; c = p.backlog.take() {
		c.deliver(b, true)
		runtime.Gosched() // what became runnable meanwhile would otherwise wait for a time slice of 10 ms
	}
}
