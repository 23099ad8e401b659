package links

import (
	"crypto/tls"
	"net"
)

// socket is one side of a conn. Its bytes may be encrypted; it always ends as TCP does.
type socket struct {
	*net.TCPConn
	stream net.Conn
}

func (n *Net) socket(tcp *net.TCPConn, side func(net.Conn, *tls.Config) *tls.Conn) *socket {
	if n.TLS == nil {
		return &socket{tcp, tcp}
	}
	return &socket{tcp, side(tcp, n.TLS)}
}

func (s *socket) Read(p []byte) (int, error)  { return s.stream.Read(p) }
func (s *socket) Write(p []byte) (int, error) { return s.stream.Write(p) }
