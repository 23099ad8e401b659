package peer

import "time"

// A network that loses only large packets lets a handshake without TLS pass, and then stops the connection at its
// first large frame. What tells that from an outage is that a new connection opens at once, again and again.
const (
	promptRedial = 500 * time.Millisecond // below TCP's first retransmission
	stallMemory  = 30 * time.Second
	minStalls    = 3
)

// stallCounter detects that pattern on one lane. remote.mu guards it.
type stallCounter struct {
	count int
	last  time.Time
}

// timedOut records that the lane has ended for lack of keepalives.
func (s *stallCounter) timedOut() {
	if time.Since(s.last) > stallMemory {
		s.count = 0
	}
	s.count++
	s.last = time.Now()
}

// dialed records a new connection for the lane. If it has failed or was slow, small packets are lost too.
func (s *stallCounter) dialed(took time.Duration, err error) {
	if err != nil || took > promptRedial {
		s.count = 0
	}
}

func (s *stallCounter) repeats() bool {
	return s.count >= minStalls && time.Since(s.last) < stallMemory
}
