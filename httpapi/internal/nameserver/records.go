package nameserver

import (
	"math/rand/v2"
	"net/netip"
	"slices"

	"github.com/miekg/dns"
)

// ttl is the seconds for which any response may be cached, negative ones included.
const ttl = 1

// The priorities of SRV records. By RFC 2782 a record of weight 0 is still chosen now and then, but
// a later priority only if all of the earlier have failed. HAProxy ignores priorities, and drains a
// server of weight 0.
const (
	servingPriority  = 1
	drainingPriority = 2
)

// The least bytes of a record in a message. They bound how many are worth building.
const (
	minAddressBytes = 16
	minSRVBytes     = 21
)

// resolve fills in the response to a question for name, which is relative and in lower case. It builds
// just more records than fit into size bytes.
func (z *zone) resolve(m *dns.Msg, name string, size int) {
	q := m.Question[0]
	r := z.names[name]
	m.Authoritative = true
	if r == nil {
		m.Rcode, m.Ns = dns.RcodeNameError, []dns.RR{z.soa(z.domain)}
		return
	}
	switch {
	case q.Qtype == dns.TypeA:
		m.Answer = addresses(q.Name, sample(r.v4, size/minAddressBytes))
	case q.Qtype == dns.TypeAAAA:
		m.Answer = addresses(q.Name, sample(r.v6, size/minAddressBytes))
	case q.Qtype == dns.TypeSRV:
		m.Answer, m.Extra = srvRecords(q.Name, sample(r.targets, size/minSRVBytes))
	case name == "" && (q.Qtype == dns.TypeSOA || q.Qtype == dns.TypeANY):
		m.Answer = []dns.RR{z.soa(q.Name)}
	case name == "" && q.Qtype == dns.TypeNS:
		server, self := serverLabel+"."+z.domain, z.names[serverLabel]
		m.Answer = []dns.RR{&dns.NS{Hdr: header(q.Name, dns.TypeNS), Ns: server}}
		m.Extra = addresses(server, slices.Concat(self.v4, self.v6))
	case q.Qtype == dns.TypeANY && len(r.v4)+len(r.v6)+len(r.targets) > 0:
		// RFC 8482 §4.2. Some of the addresses would be cached as if they were all.
		m.Answer = []dns.RR{&dns.HINFO{Hdr: header(q.Name, dns.TypeHINFO), Cpu: "RFC8482"}}
	}
	if len(m.Answer) == 0 {
		m.Ns = []dns.RR{z.soa(z.domain)} // RFC 2308 §3
	}
}

// soa returns the SOA record. Its times for secondaries mean nothing, as there are no transfers.
func (z *zone) soa(owner string) dns.RR {
	return &dns.SOA{
		Hdr: header(owner, dns.TypeSOA), Ns: serverLabel + "." + z.domain, Mbox: "hostmaster." + z.domain,
		Serial: z.serial, Refresh: 3600, Retry: 600, Expire: 86400, Minttl: ttl,
	}
}

func header(owner string, rrtype uint16) dns.RR_Header {
	return dns.RR_Header{Name: owner, Rrtype: rrtype, Class: dns.ClassINET, Ttl: ttl}
}

func address(owner string, addr netip.Addr) dns.RR {
	if addr.Is4() {
		return &dns.A{Hdr: header(owner, dns.TypeA), A: addr.AsSlice()}
	}
	return &dns.AAAA{Hdr: header(owner, dns.TypeAAAA), AAAA: addr.AsSlice()}
}

func addresses(owner string, addrs []netip.Addr) []dns.RR {
	all := make([]dns.RR, len(addrs))
	for i, addr := range addrs {
		all[i] = address(owner, addr)
	}
	return all
}

// srvRecords returns SRV records, and the addresses of their targets.
func srvRecords(owner string, targets []target) (answer, additional []dns.RR) {
	answer, additional = make([]dns.RR, len(targets)), make([]dns.RR, 0, len(targets)+1) // one more for OPT
	for i, t := range targets {
		srv := &dns.SRV{Hdr: header(owner, dns.TypeSRV), Priority: servingPriority, Weight: t.weight, Port: t.port, Target: t.name}
		if t.weight == 0 {
			srv.Priority = drainingPriority
		}
		answer[i] = srv
		if t.addr.IsValid() {
			additional = append(additional, address(t.name, t.addr))
		}
	}
	return answer, additional
}

// sample returns up to n of all in random order, in a time that depends only on n. If all has more,
// they are consecutive from a random start, so each is as likely as any other.
func sample[T any](all []T, n int) []T {
	if len(all) <= 1 {
		return all
	}
	some := make([]T, min(n, len(all)))
	copied := copy(some, all[rand.IntN(len(all)):]) //nolint:gosec // it only spreads load
	copy(some[copied:], all)
	rand.Shuffle(len(some), func(i, j int) { some[i], some[j] = some[j], some[i] }) //nolint:gosec // the same
	return some
}
