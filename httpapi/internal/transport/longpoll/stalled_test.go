package longpoll

import (
	"net"
	"testing"
	"time"
)

// cutConn records whether its write was made to time out.
type cutConn struct {
	net.Conn
	cut bool
}

func (c *cutConn) SetWriteDeadline(time.Time) error {
	c.cut = true
	return nil
}

// A shared event is charged once and in full. The oldest write is aborted first.
func TestStalled(t *testing.T) {
	s := stalledWrites{limit: 250}
	clients := make([]cutConn, 6)
	shared := make([]byte, 100)
	first := s.add(&clients[0], net.Buffers{make([]byte, 10)}, nil)
	second := s.add(&clients[1], net.Buffers{shared[99:]}, shared)
	s.add(&clients[2], net.Buffers{shared[50:]}, shared)
	if s.bytes != 10+100+1+50 {
		t.Errorf("%d bytes", s.bytes)
	}
	s.release(first)
	first = s.add(&clients[0], net.Buffers{make([]byte, 10)}, nil) // its next write
	s.release(second)
	s.release(second)
	if s.bytes != 10+100+50 {
		t.Errorf("%d bytes", s.bytes)
	}
	third := s.add(&clients[3], net.Buffers{make([]byte, 100)}, nil)
	if clients[0].cut || clients[1].cut || !clients[2].cut || clients[3].cut || s.bytes != 110 {
		t.Errorf("%d bytes, %+v", s.bytes, clients)
	}
	last := s.add(&clients[4], net.Buffers{make([]byte, 1000)}, nil) // a single write may exceed the limit
	if !clients[0].cut || !clients[3].cut || clients[4].cut || s.bytes != 1000 {
		t.Errorf("%d bytes, %+v", s.bytes, clients)
	}
	s.release(first)
	s.release(third)
	s.release(last)
	if s.bytes != 0 || s.order.Len() != 0 || len(s.events) != 0 {
		t.Errorf("left: %d bytes, %d batches, %d events", s.bytes, s.order.Len(), len(s.events))
	}
}
