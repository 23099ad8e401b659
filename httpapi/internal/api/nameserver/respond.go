package nameserver

import (
	"encoding/binary"
	"runtime/debug"
	"strings"

	"github.com/miekg/dns"
)

const (
	headerBytes = 12

	// maxUDPBytes bounds a query, and a response by UDP whatever the client offers (RFC 6891 §6.2.5).
	maxUDPBytes = 4096

	// maxAdditional is the most records that a query can have a use for: OPT and a signature.
	maxAdditional = 2
)

// respond returns the response to a packet, in buf if that is large enough, or nil if it gets none.
func (s *Server) respond(packet, buf []byte, tcp bool) []byte {
	defer s.recoverPanic()
	// Two servers that responded to responses would keep each other busy for ever.
	if len(packet) < headerBytes || packet[2]&0x80 != 0 {
		s.results.dropped.Inc()
		return nil
	}
	query, opt, wellFormed := parse(packet)
	m := new(dns.Msg).SetReply(query)
	size := responseLimit(opt, tcp)
	switch {
	case query.Opcode != dns.OpcodeQuery:
		m.Rcode = dns.RcodeNotImplemented
	case !wellFormed:
		m.Rcode = dns.RcodeFormatError
	case opt != nil && opt.Version() != 0:
		m.Rcode = dns.RcodeBadVers
	default:
		s.resolve(m, size)
	}
	if opt != nil {
		m.SetEdns0(maxUDPBytes, opt.Do()) // RFC 3225 §3 has the bit copied
	}
	fit(m, size, tcp)
	response, err := m.PackBuffer(buf)
	if err != nil {
		s.results.dropped.Inc()
		return nil
	}
	s.results.of(m).Inc()
	return response
}

// recoverPanic keeps a packet from ending the process. It must be deferred.
func (s *Server) recoverPanic() {
	cause := recover()
	if cause == nil {
		return
	}
	s.results.dropped.Inc()
	if n, log := s.panics.Add(""); log {
		s.log.Error().Interface("panic", cause).Uint("count", n).Bytes("stack", debug.Stack()).Msg("a DNS query caused a panic")
	}
}

// parse returns a packet's query and its OPT record, which may be nil. Of a malformed packet it
// returns what could be understood, which is the header at least.
func parse(packet []byte) (query *dns.Msg, opt *dns.OPT, wellFormed bool) {
	count := func(section int) int { return int(binary.BigEndian.Uint16(packet[4+2*section:])) }
	query = new(dns.Msg)
	// Counting first keeps a packet of many compressed names from costing more than any other.
	// IXFR has a record in the authority section.
	if count(0) != 1 || count(1) != 0 || count(2) > 1 || count(3) > maxAdditional || query.Unpack(packet) != nil ||
		// Unpack accepts a packet that ends early.
		len(query.Question) != 1 || query.Question[0].Qclass == 0 || len(query.Ns) != count(2) || len(query.Extra) != count(3) {
		_ = query.Unpack(packet[:headerBytes]) // any header is valid
		return query, nil, false
	}
	wellFormed = true
	for _, rr := range query.Extra {
		if o, ok := rr.(*dns.OPT); ok {
			wellFormed = wellFormed && opt == nil && o.Hdr.Name == "." // RFC 6891 §6.1
			opt = o
		}
	}
	return query, opt, wellFormed
}

// responseLimit returns the most bytes that a response may have.
func responseLimit(opt *dns.OPT, tcp bool) int {
	switch {
	case tcp:
		return dns.MaxMsgSize
	case opt == nil:
		return dns.MinMsgSize
	}
	return min(max(int(opt.UDPSize()), dns.MinMsgSize), maxUDPBytes)
}

// resolve fills in the response to the question of m.
func (s *Server) resolve(m *dns.Msg, size int) {
	q := m.Question[0]
	name := strings.ToLower(q.Name) // Unpack has escaped all but ASCII
	local, inside := relative(name, s.config.Domain)
	addr := reverseAddr(name, q.Qtype)
	switch state := s.state.Load(); {
	case !inside && !addr.IsValid(), q.Qclass != dns.ClassINET && q.Qclass != dns.ClassANY, q.Qtype == dns.TypeAXFR, q.Qtype == dns.TypeIXFR:
		m.Rcode = dns.RcodeRefused
	case state.zone == nil:
		m.Rcode = state.rcode
	case s.isStale(state):
		m.Rcode = dns.RcodeServerFailure
	default:
		state.zone.mu.RLock()
		defer state.zone.mu.RUnlock()
		if inside {
			state.zone.resolve(m, local, size)
		} else {
			state.zone.resolveReverse(m, addr, size)
		}
	}
}

// relative returns name without domain, and whether it is in that domain. A label can contain a dot,
// so a common suffix is not enough.
func relative(name, domain string) (string, bool) {
	for start, end := 0, false; !end; start, end = dns.NextLabel(name, start) {
		if name[start:] == domain {
			return name[:max(start-1, 0)], true
		}
	}
	return "", false
}

// fit cuts m to size bytes. TC asks the client to come again by TCP. So it is not set there, nor if
// only additional records are missing (RFC 2181 §9). The answer records that fit stay: HAProxy uses them.
func fit(m *dns.Msg, size int, tcp bool) {
	required := len(m.Answer) + len(m.Ns)
	m.Truncate(size)
	m.Truncated = !tcp && len(m.Answer)+len(m.Ns) < required
}
