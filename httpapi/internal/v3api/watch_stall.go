package v3api

import "time"

// stallAfter is how long one response may wait for the client before the stream drops its buffers.
const stallAfter = time.Second

// stall detects a client that does not read. Its timer runs only while the stream is in use, and
// is not touched for each response.
type stall struct {
	timer   *time.Timer
	armed   bool
	sending bool // a response waits for the client
	sent    bool // one began since the timer last fired
}

// beginSend releases s.mu, and endSend takes it again.
func (s *watchStream) beginSend() {
	st := &s.stall
	switch {
	case st.armed:
	case st.timer == nil:
		st.timer = time.AfterFunc(stallAfter, s.checkStall)
	default:
		st.timer.Reset(stallAfter)
	}
	st.armed, st.sending, st.sent = true, true, true
	s.mu.Unlock()
}

func (s *watchStream) endSend() {
	s.mu.Lock()
	s.stall.sending = false
}

// checkStall drops the events that wait behind a stalled response. They would keep values in
// memory that everybody else is done with.
func (s *watchStream) checkStall() {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := &s.stall
	if st.armed = !s.closed && st.sending; !st.armed {
		return
	}
	st.timer.Reset(stallAfter)
	if st.sent {
		st.sent = false
		return
	}
	for _, w := range s.watches {
		if w.due.Load() && !w.dropped {
			w.dropped = true
			w.DropBuffered()
		}
	}
}
