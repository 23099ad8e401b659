package longpoll

import (
	"container/list"
	"net"
	"sync"
	"time"
)

// stalledWrites is what is kept for clients that do not take what is sent to them. When
// it is more than limit bytes, those who have taken nothing for the longest time
// are cut off, as they would be a little later in any case.
type stalledWrites struct {
	limit int64

	mu     sync.Mutex
	bytes  int64
	order  list.List     // of *batch, the oldest first
	events map[*byte]int // by how many batches an event is kept; it counts once
}

// stalledWrite is what one client has still to take.
type stalledWrite struct {
	client net.Conn
	own    int64  // bytes that nobody else keeps
	event  []byte // shared with others, as a whole, however little is still to be sent
}

// add notes what client has to take until release is called. The deadline of its
// writes has been set before.
func (s *stalledWrites) add(client net.Conn, rest net.Buffers, event []byte) *list.Element {
	w := &stalledWrite{client: client, event: event}
	for _, part := range rest {
		w.own += int64(len(part))
	}
	if len(event) > 0 {
		w.own = min(w.own, batchBytes)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytes += w.own
	if len(event) > 0 {
		if s.events == nil {
			s.events = map[*byte]int{}
		}
		if s.events[&event[0]]++; s.events[&event[0]] == 1 {
			s.bytes += int64(len(event))
		}
	}
	e := s.order.PushBack(w)
	for s.bytes > s.limit && s.order.Front() != e {
		first := s.order.Front()
		_ = first.Value.(*stalledWrite).client.SetWriteDeadline(time.Unix(1, 0))
		s.removeLocked(first)
	}
	return e
}

func (s *stalledWrites) release(e *list.Element) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(e)
}

// removeLocked takes e off the list. Nothing happens the second time.
func (s *stalledWrites) removeLocked(e *list.Element) {
	w := e.Value.(*stalledWrite)
	if w.client == nil {
		return
	}
	w.client = nil
	s.order.Remove(e)
	s.bytes -= w.own
	if len(w.event) == 0 {
		return
	}
	if s.events[&w.event[0]]--; s.events[&w.event[0]] == 0 {
		delete(s.events, &w.event[0])
		s.bytes -= int64(len(w.event))
	}
}
