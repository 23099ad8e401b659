package nameserver

import (
	"github.com/miekg/dns"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

const (
	// maxUDPWorkers bounds the goroutines that respond by UDP. More would wait for the one socket.
	// The server of package dns is not used, because it starts a goroutine for every packet.
	maxUDPWorkers = 4

	// udpQueueBytes is the kernel's buffer for queries that wait. What does not fit is lost.
	udpQueueBytes = 1 << 20
)

// prepareUDP sets the options of the socket. One that the system lacks is done without.
func (s *Server) prepareUDP() {
	_ = s.udp.SetReadBuffer(udpQueueBytes)
	if !s.self.IsValid() {
		// A response must come from the address that was asked (RFC 2181 §4.1).
		_ = ipv4.NewPacketConn(s.udp).SetControlMessage(ipv4.FlagDst, true)
		_ = ipv6.NewPacketConn(s.udp).SetControlMessage(ipv6.FlagDst, true)
	}
}

// serveUDP responds to packets until the server closes. An error concerns one packet, and its client
// asks again.
func (s *Server) serveUDP() {
	in, out := make([]byte, maxUDPBytes), make([]byte, 2*maxUDPBytes) // packing needs room for names before compression
	for s.closing.Err() == nil {
		n, session, err := dns.ReadFromSessionUDP(s.udp, in)
		if err != nil {
			continue
		}
		if response := s.respond(in[:n], out, false); response != nil {
			_, _ = dns.WriteToSessionUDP(s.udp, response, session)
		}
	}
}
