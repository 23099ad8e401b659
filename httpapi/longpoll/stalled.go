package longpoll

import (
	"container/list"
	"net"
	"sync"
	"time"
)

// stalled is what is kept for clients that do not take what is sent to them. When
// it is more than limit bytes, those who have taken nothing for the longest time
// are cut off, as they would be a little later in any case.
type stalled struct {
	limit int64

	mu     sync.Mutex
	bytes  int64
	order  list.List     // of *batch, the oldest first
	events map[*byte]int // by how many batches an event is kept; it counts once
}

// batch is what one client has still to take.
type batch struct {
	client net.Conn
	own    int64  // bytes that nobody else keeps
	event  []byte // shared with others, as a whole, however little is still to be sent
}

// keep notes what client has to take until release is called. The deadline of its
// writes has been set before.
func (s *stalled) keep(client net.Conn, rest net.Buffers, event []byte) *list.Element {
	b := &batch{client: client, event: event}
	for _, part := range rest {
		b.own += int64(len(part))
	}
	if len(event) > 0 {
		b.own = min(b.own, batchBytes)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytes += b.own
	if len(event) > 0 {
		if s.events == nil {
			s.events = map[*byte]int{}
		}
		if s.events[&event[0]]++; s.events[&event[0]] == 1 {
			s.bytes += int64(len(event))
		}
	}
	e := s.order.PushBack(b)
	for s.bytes > s.limit && s.order.Front() != e {
		first := s.order.Front()
		_ = first.Value.(*batch).client.SetWriteDeadline(time.Unix(1, 0))
		s.removeLocked(first)
	}
	return e
}

func (s *stalled) release(e *list.Element) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(e)
}

// removeLocked takes e off the list. Nothing happens the second time.
func (s *stalled) removeLocked(e *list.Element) {
	b := e.Value.(*batch)
	if b.client == nil {
		return
	}
	b.client = nil
	s.order.Remove(e)
	s.bytes -= b.own
	if len(b.event) == 0 {
		return
	}
	if s.events[&b.event[0]]--; s.events[&b.event[0]] == 0 {
		delete(s.events, &b.event[0])
		s.bytes -= int64(len(b.event))
	}
}
