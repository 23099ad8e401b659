package service

import (
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// maxHostBytes is the longest name in DNS.
const maxHostBytes = 253

// schemePorts has the ports that URLs leave out.
var schemePorts = map[string]string{"http": "80", "ws": "80", "https": "443", "wss": "443"}

// HostPort returns HOST:PORT, or HOST if there is no port. An IPv6 address is in brackets.
func (in Instance) HostPort() string {
	return strings.TrimSuffix(net.JoinHostPort(in.Host, strconv.Itoa(in.Port)), ":0")
}

// SplitAddress returns the host and port of HOST, HOST:PORT, [IPV6]:PORT or a URL. The port is 0 if
// there is none. For other text, such as the path of a socket, the host is "" too. A host has no
// character that means something in a configuration file.
func SplitAddress(address string) (host string, port int) {
	host, digits := address, ""
	if strings.Contains(address, "://") {
		u, err := url.Parse(address)
		if err != nil || strings.Contains(u.Scheme, "unix") {
			return "", 0
		}
		if host, digits = u.Hostname(), u.Port(); digits == "" {
			digits = schemePorts[u.Scheme]
		}
	} else if h, p, err := net.SplitHostPort(address); err == nil {
		host, digits = h, p
	} else if strings.HasPrefix(address, "[") && strings.HasSuffix(address, "]") {
		host = address[1 : len(address)-1]
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	if err != nil && digits != "" || !isHost(host) {
		return "", 0
	}
	return host, int(n)
}

func isHost(s string) bool {
	if ip, err := netip.ParseAddr(s); err == nil {
		return ip.Zone() == "" || isName(ip.Zone())
	}
	s = strings.TrimSuffix(s, ".")
	// Digits and dots alone are a port or a mistyped IP address.
	return len(s) <= maxHostBytes && IsDomain(s) && strings.Trim(s, "0123456789.") != ""
}
