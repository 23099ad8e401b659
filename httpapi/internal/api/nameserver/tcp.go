package nameserver

import (
	"container/list"
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// The limits of TCP (RFC 7766 §6.2).
const (
	maxConnections = 128
	idleTimeout    = 10 * time.Second // for a query to arrive in full, and its response to be taken
)

// serveTCP accepts connections until the server closes.
func (s *Server) serveTCP() {
	for s.closing.Err() == nil {
		conn, err := s.tcp.Accept()
		if err != nil { // the listener is closed, or the process is out of file descriptors
			ctxtime.Sleep(s.closing, retryInterval)
			continue
		}
		entry := s.conns.add(conn)
		s.work.Go(func() {
			defer s.conns.remove(entry)
			defer context.AfterFunc(s.closing, func() { _ = conn.Close() })()
			for s.exchange(conn) {
				s.conns.touch(entry)
			}
		})
	}
}

// exchange serves one query, and reports whether the connection can take another.
func (s *Server) exchange(conn net.Conn) bool {
	if conn.SetDeadline(time.Now().Add(s.idleTimeout)) != nil {
		return false
	}
	var length uint16
	if binary.Read(conn, binary.BigEndian, &length) != nil {
		return false
	}
	if length > maxUDPBytes {
		s.results.dropped.Inc()
		return false
	}
	packet := make([]byte, length)
	if _, err := io.ReadFull(conn, packet); err != nil {
		return false
	}
	response := s.respond(packet, nil, true)
	if response == nil {
		return false
	}
	message := net.Buffers{binary.BigEndian.AppendUint16(nil, uint16(len(response))), response} // one write (RFC 7766 §8)
	_, err := message.WriteTo(conn)
	return err == nil
}

// connections are the open connections. A new one beyond maxConnections takes the place of the one
// that has been idle for longest, so that idle clients cannot lock others out.
type connections struct {
	mu   sync.Mutex
	open list.List // of net.Conn, the longest idle first
}

func (c *connections) add(conn net.Conn) *list.Element {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open.Len() == maxConnections {
		_ = c.open.Remove(c.open.Front()).(net.Conn).Close()
	}
	return c.open.PushBack(conn)
}

func (c *connections) touch(entry *list.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open.MoveToBack(entry)
}

// remove closes a connection, which add may have done already.
func (c *connections) remove(entry *list.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.open.Remove(entry).(net.Conn).Close()
}
