// Package hostcheck decides which Host headers a port accepts without TLS, which defeats DNS rebinding.
//
// In that attack, a web page's own name is made to resolve to the member, so the browser lets the page read the
// responses. The request still names the page's host. With TLS, the certificate does not match that name.
package hostcheck

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Rules are the names that the operator has given.
type Rules struct {
	Listed []string // --host-whitelist; "*" accepts all hosts
	Own    []string // the hosts of this process's own URLs
}

// CheckClient returns an error if the client port must reject a Host header.
//
// A listener on a loopback address is meant for this machine only, so it accepts no name that a stranger could
// register. Any other listener can have names that the process does not know, and obeys only the list.
func (r Rules) CheckClient(header string, onLoopback bool) error {
	host := hostOf(header)
	if slices.Contains(r.Listed, "*") || contains(r.Listed, host) {
		return nil
	}
	if onLoopback && (isLocal(host) || contains(r.Own, host)) {
		return nil
	}
	if !onLoopback && len(r.Listed) == 0 {
		return nil
	}
	return fmt.Errorf("the host %.255q is not in --host-whitelist; add exactly this name, also on the members behind a gateway, or connect with TLS", host)
}

// CheckPeer is CheckClient for the peer port, where a list that was written for clients must not lock out the members.
func (r Rules) CheckPeer(header string, onLoopback bool) error {
	if host := hostOf(header); isIP(host) || contains(r.Own, host) {
		return nil
	}
	return r.CheckClient(header, onLoopback)
}

// IsLoopback reports whether a listener's address is a loopback address.
func IsLoopback(addr net.Addr) bool {
	tcp, ok := addr.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// HostsOf returns the hosts of the valid URLs.
func HostsOf(urls []string) (hosts []string) {
	for _, raw := range urls {
		if u, err := url.Parse(raw); err == nil {
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts
}

// hostOf removes the port, the brackets of an IPv6 address, and the final dot of a name.
func hostOf(header string) string {
	return strings.TrimSuffix((&url.URL{Host: header}).Hostname(), ".")
}

func contains(names []string, host string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(strings.TrimSuffix(name, "."), host) })
}

// isLocal reports whether host is outside the public DNS. RFC 6761 reserves the domain localhost.
func isLocal(host string) bool {
	return !strings.Contains(host, ".") || isIP(host) || strings.HasSuffix(strings.ToLower(host), ".localhost")
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}
