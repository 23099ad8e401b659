package longpoll

import (
	"crypto/tls"
	"net"
)

// readTLS is read for an encrypted connection. It waits for one byte, which
// needs no buffer, and then takes the rest of that TLS record.
func (c *conn) readTLS() (*buffer, error) {
	var first [1]byte
	if n, err := c.tls.Read(first[:]); n == 0 {
		return nil, err
	}
	b := takeBuffer()
	b.b = append(b.b, first[0])
	b.b = b.b[:1+c.tls.ReadBuffered(b.b[1:cap(b.b)])]
	return b, nil
}

// tlsState returns the value of Request.TLS.
func (c *conn) tlsState() *tls.ConnectionState {
	if c.tls == nil {
		return nil
	}
	return new(c.tls.ConnectionState())
}

// replayOf returns the replay that handOver gave to net/http as nc, nil if it did not.
func replayOf(nc net.Conn) *replay {
	if wrapper, ok := nc.(interface{ Unwrap() net.Conn }); ok {
		nc = wrapper.Unwrap()
	}
	re, _ := nc.(*replay)
	return re
}
