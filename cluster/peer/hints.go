package peer

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// DNS lags behind a member that moves, so each handshake also yields addresses at which to look for members.
// They are only hints (package lastaddr): a wrong one costs a failed handshake.
const (
	// headerLocalIP has the caller's own address, which source NAT or a sidecar proxy hides from the receiver.
	headerLocalIP = "X-Witan-Local-Ip"
	// headerSeen lists as ID=IP where the members call the responder from. Two members that have both moved find
	// each other in this way.
	headerSeen = "X-Witan-Seen"
)

// ipOf returns "" for the address of a Unix socket.
func ipOf(address net.Addr) string {
	host, _, _ := net.SplitHostPort(address.String())
	return validIP(host)
}

// validIP returns "" unless text is an IP address that means the same on all machines of a network.
func validIP(text string) string {
	ip, err := netip.ParseAddr(text)
	if err != nil || ip.Zone() != "" || !ip.IsGlobalUnicast() && !ip.IsLoopback() {
		return ""
	}
	return ip.String()
}

// tcpURLs parses peer URLs, and leaves out those of Unix sockets.
func tcpURLs(urls []string) (parsed []*url.URL) {
	for _, raw := range urls {
		if u, err := url.Parse(raw); err == nil && !unixsocket.Is(u) {
			parsed = append(parsed, u)
		}
	}
	return parsed
}

func (t *Transport) hint(member uint64, host string) {
	if host == "" {
		return
	}
	for _, u := range tcpURLs(t.cfg.Addresses(member)) {
		t.cfg.Dialer.LastAddresses.Hint(u.Host, host)
	}
}

// noteCaller records where an admitted member calls from, and returns those IP addresses.
func (t *Transport) noteCaller(member uint64, r *http.Request) []string {
	source, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return nil
	}
	for _, u := range tcpURLs(t.cfg.Addresses(member)) {
		t.cfg.Dialer.LastAddresses.Suggest(u.Host, net.TCPAddrFromAddrPort(source))
	}
	ips := []string{source.Addr().String()}
	if local := validIP(r.Header.Get(headerLocalIP)); local != "" && local != ips[0] {
		t.hint(member, local)
		ips = append(ips, local)
	}
	return ips
}

// TryOwnName asks who responds at this member's own DNS names. If a record is stale and another member has taken
// over the address, the name becomes a hint for that member. It may be the only record that leads there.
func (t *Transport) TryOwnName(ctx context.Context) {
	for _, u := range tcpURLs(t.cfg.URLs) {
		if net.ParseIP(u.Hostname()) != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		d, err := t.cfg.Dialer.Describe(ctx, u.String())
		cancel()
		if err == nil && d.Cluster == Target(t.cfg.Cluster) && d.Member != t.cfg.Self {
			t.hint(d.Member, u.Hostname())
		}
	}
}

// seenAddresses returns the value of headerSeen. It has only the newest open connection of each member, so that
// outdated addresses do not circulate.
func (t *Transport) seenAddresses() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	newest := map[uint64]*inbound{}
	for in := range t.open {
		if other := newest[in.from]; other == nil || other.number < in.number {
			newest[in.from] = in
		}
	}
	var seen []string
	for member, in := range newest {
		for _, ip := range in.ips {
			seen = append(seen, Target(member)+"="+ip)
		}
	}
	slices.Sort(seen)
	return strings.Join(seen, ",")
}

// noteSeen records the headerSeen of an admitted member.
func (t *Transport) noteSeen(h http.Header) {
	for pair := range strings.SplitSeq(h.Get(headerSeen), ",") {
		id, ip, _ := strings.Cut(pair, "=")
		if member, err := parseTarget(id); err == nil && member != t.cfg.Self {
			t.hint(member, validIP(ip))
		}
	}
}
