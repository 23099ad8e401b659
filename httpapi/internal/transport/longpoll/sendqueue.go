package longpoll

import "sync"

// sendQueue is a FIFO of the connections that may have events to send. A connection is in it at
// most once. Its lock is the last in the lock order; see conn.mu.
type sendQueue struct {
	mu         sync.Mutex
	head, tail *conn // linked by conn.next
	idle       int   // how many more senders may start
}

// Wake implements watch.Waker. It queues c, and starts a sender unless all are running.
func (c *conn) Wake() {
	q := &c.pool.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if c.queued {
		return
	}
	c.queued = true
	if q.head == nil {
		q.head = c
	} else {
		q.tail.next = c
	}
	q.tail = c
	if q.idle > 0 {
		q.idle--
		c.pool.start(job{})
	}
}

// sendBatch is how many connections a sender takes from the queue at once.
const sendBatch = 16

// take moves up to len(batch) connections from the queue into batch. If the caller is a sender and
// gets none, it counts as stopped.
func (q *sendQueue) take(batch []*conn, sender bool) (n int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for n < len(batch) && q.head != nil {
		c := q.head
		q.head, c.next, c.queued = c.next, nil, false
		batch[n] = c
		n++
	}
	if n == 0 && sender {
		q.idle++
	}
	return n
}

// send delivers the events of up to sendBatch queued connections. It reports whether
// there were any.
func (p *Pool) send(sender bool) bool {
	var batch [sendBatch]*conn
	n := p.queue.take(batch[:], sender)
	if n == 0 {
		return false
	}
	b := takeBuffer()
	defer b.release()
	for _, c := range batch[:n] {
		c.deliver(b, false)
	}
	return true
}
