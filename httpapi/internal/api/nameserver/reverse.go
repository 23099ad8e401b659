package nameserver

import (
	"cmp"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// reverseAddr returns the address whose PTR records a question asks for (RFC 1035 §3.5, RFC 3596 §2.5).
// It is invalid for any other question. name is in lower case.
func reverseAddr(name string, qtype uint16) (addr netip.Addr) {
	if qtype != dns.TypePTR {
		return addr
	}
	if digits, ok := strings.CutSuffix(name, ".in-addr.arpa."); ok {
		if backwards, err := netip.ParseAddr(digits); err == nil && backwards.Is4() {
			b := backwards.As4()
			addr = netip.AddrFrom4([4]byte{b[3], b[2], b[1], b[0]})
		}
	} else if digits, ok := strings.CutSuffix(name, ".ip6.arpa."); ok {
		nibbles := strings.Split(digits, ".")
		slices.Reverse(nibbles)
		// No label is empty, so 32 labels with 32 digits have one each.
		if b, err := hex.DecodeString(strings.Join(nibbles, "")); err == nil && len(nibbles) == 32 && len(b) == 16 {
			addr = netip.AddrFrom16([16]byte(b))
		}
	}
	return addr
}

// resolveReverse fills in the response to a question for the names of an address. The reverse zones
// belong to others, so it claims no authority and denies no name: what it does not know, it refuses.
func (z *zone) resolveReverse(m *dns.Msg, addr netip.Addr, size int) {
	names := z.pointers[addr]
	if len(names) == 0 {
		m.Rcode = dns.RcodeRefused
	}
	for _, name := range names[:min(len(names), cmp.Or(z.MaxRecords, len(names)), size/minPTRBytes)] {
		m.Answer = append(m.Answer, &dns.PTR{Hdr: header(m.Question[0].Name, dns.TypePTR), Ptr: name})
	}
}
