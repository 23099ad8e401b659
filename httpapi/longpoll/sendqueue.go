package longpoll

import "sync"

// sendQueue holds the connections that may have something to send, each once.
type sendQueue struct {
	mu         sync.Mutex
	head, tail *conn // linked by conn.next
	idle       int   // senders that are not running
}

// Wake queues c for a sender.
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

// take moves up to len(batch) connections from the queue into it. If there
// are none, a sender has to end.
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

// send writes what there is for a handful of connections from the queue. It
// reports whether there were any.
func (p *Pool) send(sender bool) bool {
	var batch [sendBatch]*conn
	n := p.queue.take(batch[:], sender)
	if n == 0 {
		return false
	}
	b := takeBuffer()
	defer b.release()
	for _, c := range batch[:n] {
		c.deliver(b)
	}
	return true
}
