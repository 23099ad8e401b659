package nameserver

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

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

// weightScale turns the weight of an instance into that of its SRV record. HAProxy divides by
// 256 and rounds up, so it would see all unscaled weights as 1.
const weightScale = 256

// maxAliases bounds a chain of CNAME records within the domain.
const maxAliases = 8

// The least bytes of a record in a message. They bound how many are worth building.
const (
	minAddressBytes = 16
	minSRVBytes     = 21
	minPTRBytes     = 14
)

// resolve fills in the response to a question for name, which is relative and in lower case. It follows
// aliases as far as they stay in the domain (RFC 1034 §4.3.2), and the last name decides the code (RFC 6604).
func (z *zone) resolve(m *dns.Msg, name string, size int) {
	owner, qtype := m.Question[0].Name, m.Question[0].Qtype
	m.Authoritative = true
	r, exists := z.lookup(name)
	for r.isAlias(qtype) {
		if len(m.Answer) == maxAliases || slices.ContainsFunc(m.Answer, func(rr dns.RR) bool { return strings.EqualFold(rr.Header().Name, owner) }) {
			m.Rcode, m.Authoritative, m.Answer = dns.RcodeServerFailure, false, nil // a loop
			return
		}
		host := draw(r.aliases, 1)[0].name
		alias := &dns.CNAME{Hdr: header(owner, dns.TypeCNAME), Target: host}
		if len(r.targets) > 0 {
			alias.Hdr.Ttl = 0 // see isAlias
		}
		m.Answer = append(m.Answer, alias)
		next, inside := relative(host, z.Domain)
		if !inside || qtype == dns.TypeCNAME || qtype == dns.TypeANY {
			return
		}
		owner, name = host, next
		r, exists = z.lookup(name)
	}
	answer, additional := z.answer(&r, owner, name == "", qtype, size)
	if len(answer) == 0 {
		m.Ns = []dns.RR{z.soa(z.Domain)} // RFC 2308 §3
	}
	if !exists {
		m.Rcode = dns.RcodeNameError
	}
	if m.Answer != nil {
		answer = append(m.Answer, answer...)
	}
	m.Answer, m.Extra = answer, additional
}

// isAlias reports whether the answer for a type is a CNAME record. By RFC 2181 §10.1 that is the only record of
// its name, because a resolver that has cached it follows it for every type. But clients of NAME.service ask for
// both addresses and SRV. So beside SRV records, it answers only the questions for an address, and is not cached.
func (r *records) isAlias(qtype uint16) bool {
	forAddress := qtype == dns.TypeA || qtype == dns.TypeAAAA || qtype == dns.TypeCNAME
	return len(r.aliases) > 0 && len(r.v4)+len(r.v6) == 0 && (len(r.targets) == 0 || forAddress)
}

func (r *records) hasData() bool { return len(r.v4)+len(r.v6)+len(r.targets) > 0 }

// answer returns the records of one type. It builds just more than fit into size bytes.
func (z *zone) answer(r *records, owner string, apex bool, qtype uint16, size int) (answer, additional []dns.RR) {
	maxAddresses := min(cmp.Or(z.MaxAddresses, z.MaxRecords), cmp.Or(z.MaxRecords, z.MaxAddresses))
	switch {
	case qtype == dns.TypeA:
		return addresses(owner, choose(r.v4, maxAddresses, size/minAddressBytes)), nil
	case qtype == dns.TypeAAAA:
		return addresses(owner, choose(r.v6, maxAddresses, size/minAddressBytes)), nil
	case qtype == dns.TypeSRV:
		return srvRecords(owner, choose(r.targets, z.MaxRecords, size/minSRVBytes))
	case apex && (qtype == dns.TypeSOA || qtype == dns.TypeANY):
		return []dns.RR{z.soa(owner)}, nil
	case apex && qtype == dns.TypeNS:
		server, self := serverLabel+"."+z.Domain, z.names[serverLabel]
		return []dns.RR{&dns.NS{Hdr: header(owner, dns.TypeNS), Ns: server}}, addresses(server, slices.Concat(self.v4, self.v6))
	case qtype == dns.TypeANY && r.hasData():
		// RFC 8482 §4.2. Some of the addresses would be cached as if they were all.
		return []dns.RR{&dns.HINFO{Hdr: header(owner, dns.TypeHINFO), Cpu: "RFC8482"}}, nil
	}
	return nil, nil
}

// soa returns the SOA record. Its times for secondaries mean nothing, as there are no transfers.
func (z *zone) soa(owner string) dns.RR {
	return &dns.SOA{
		Hdr: header(owner, dns.TypeSOA), Ns: serverLabel + "." + z.Domain, Mbox: "hostmaster." + z.Domain,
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

func addresses(owner string, hosts []target) []dns.RR {
	all := make([]dns.RR, len(hosts))
	for i := range hosts {
		all[i] = address(owner, hosts[i].addr)
	}
	return all
}

// srvRecords returns SRV records, and the addresses of their targets.
func srvRecords(owner string, targets []target) (answer, additional []dns.RR) {
	answer, additional = make([]dns.RR, len(targets)), make([]dns.RR, 0, len(targets)+1) // one more for OPT
	for i, t := range targets {
		srv := &dns.SRV{Hdr: header(owner, dns.TypeSRV), Priority: servingPriority, Weight: uint16(t.weight * weightScale), Port: t.port, Target: t.name}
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
