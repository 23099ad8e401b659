package longpoll

import (
	"container/list"
	"net"
	"sync"
	"time"
)

// stalledWrites accounts for the memory of blocked writes. When it exceeds limit bytes, the writes
// that have been blocked longest are made to time out early.
type stalledWrites struct {
	limit int64

	mu     sync.Mutex
	bytes  int64
	order  list.List     // of *stalledWrite, the oldest first
	events map[*byte]int // reference counts of shared events, each charged once
}

// stalledWrite is one blocked write.
type stalledWrite struct {
	client net.Conn
	own    int64  // bytes that only this write holds
	event  []byte // shared; all of it stays in memory until the write ends
}

// add registers a write until release is called. The caller must set the write deadline first, or
// it could undo an early timeout.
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

// removeLocked unregisters a write. It may be called more than once.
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
