package config

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// urlUse is the purpose of a URL, which decides the rules for it.
type urlUse int

const (
	toListen    urlUse = iota // any address of this machine
	toAdvertise               // others are told it; they may never connect, so the port may be 0
	toConnect                 // this process or another member connects to it
)

// checkURL checks that raw names a socket, or is exactly http://HOST:PORT or https://HOST:PORT (docs/internals/v2-contract.md §4.1).
func checkURL(raw string, what urlUse) error {
	u, err := url.Parse(raw)
	if err != nil {
		return fmt.Errorf("%q is not a URL; write http://HOST:PORT", raw)
	}
	if unixsocket.Is(u) {
		if err := unixsocket.Check(u); err != nil {
			return fmt.Errorf("%s: %w", raw, err)
		}
		return nil
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("%s: only http, https, unix and unixs are served; write http://HOST:PORT", raw)
	}
	if u.Path != "" || u.RawQuery != "" || u.Fragment != "" || u.User != nil {
		return fmt.Errorf("%s: there must be nothing but http://HOST:PORT", raw)
	}
	if u.Port() == "" {
		return fmt.Errorf("%s: the port is missing; write http://HOST:PORT", raw)
	}
	if _, err := net.LookupPort("tcp", u.Port()); err != nil {
		return fmt.Errorf("%s: %s is not a port; ports go from 1 to 65535", raw, u.Port())
	}
	if what != toListen {
		return checkReachable(u, raw, what)
	}
	return nil
}

// checkReachable returns an error if other machines cannot connect to the URL.
func checkReachable(u *url.URL, raw string, what urlUse) error {
	switch {
	case u.Hostname() == "":
		return fmt.Errorf("%s: others need to know the host; write http://HOST:PORT", raw)
	case strings.Contains(u.Hostname(), "%"):
		// An IPv6 zone names a network interface of this machine.
		return fmt.Errorf("%s: the zone of an address means nothing on other machines; use an address without one", raw)
	case what == toConnect && HasPortZero(raw):
		return fmt.Errorf("%s: others cannot connect to port 0; write the port this member listens on", raw)
	}
	return nil
}

// HasPortZero reports whether a URL leaves the choice of the port to the system.
func HasPortZero(raw string) bool {
	u, err := url.Parse(raw)
	return err == nil && !unixsocket.Is(u) && u.Port() != "" && strings.Trim(u.Port(), "0") == ""
}

// peerURLUse returns the rules for advertised peer URLs. Nobody connects to a member that is alone.
func (c *Config) peerURLUse() urlUse {
	if peers, _ := c.parsePeers(); len(peers) == 1 && c.ClusterState != string(cluster.JoinExisting) {
		return toAdvertise
	}
	return toConnect
}

// discoveryURLErrors reports the peer URLs that discovery cannot pass on.
func (c *Config) discoveryURLErrors() (errs []error) {
	for _, u := range c.AdvertisePeer {
		if unixsocket.HasScheme(u) {
			errs = append(errs, fmt.Errorf("--initial-advertise-peer-urls: %s: discovery cannot pass on a socket; write http://HOST:PORT", u))
		}
	}
	return errs
}

// parsePeers reads --initial-cluster. A member that joins may list others without a name, because etcdctl
// prints those that have not started so. Each such URL is a Peer of its own.
func (c *Config) parsePeers() ([]cluster.Peer, error) {
	var named []string
	var nameless []cluster.Peer
	for _, pair := range c.InitialCluster {
		if raw, ok := strings.CutPrefix(pair, "="); ok && raw != "" && c.ClusterState == string(cluster.JoinExisting) {
			nameless = append(nameless, cluster.Peer{URLs: []string{raw}})
		} else {
			named = append(named, pair)
		}
	}
	peers, err := parseCluster(named)
	if err != nil {
		return nil, err
	}
	return append(peers, nameless...), nil
}

// parseCluster reads NAME=URL pairs; a name given several times has several
// URLs. The members come in the order they are first named.
func parseCluster(pairs []string) ([]cluster.Peer, error) {
	var peers []cluster.Peer
	for _, pair := range pairs {
		name, raw, ok := strings.Cut(pair, "=")
		if !ok || name == "" || raw == "" {
			return nil, fmt.Errorf("%q does not name a member; write NAME=http://HOST:PORT", pair)
		}
		i := slices.IndexFunc(peers, func(p cluster.Peer) bool { return p.Name == name })
		if i < 0 {
			peers = append(peers, cluster.Peer{Name: name})
			i = len(peers) - 1
		}
		peers[i].URLs = append(peers[i].URLs, raw)
	}
	return peers, nil
}

// firstDuplicate returns the first URL that occurs twice, "" if none does.
func firstDuplicate(urls []string) string {
	seen := map[string]bool{}
	for _, u := range urls {
		if seen[u] {
			return u
		}
		seen[u] = true
	}
	return ""
}

// unique returns the first occurrence of each item, in order. It returns nil for no items.
func unique(items []string) []string {
	var once []string
	for _, item := range items {
		if !slices.Contains(once, item) {
			once = append(once, item)
		}
	}
	return once
}

func checkURLs(name string, urls []string, what urlUse) []error {
	if len(urls) == 0 {
		return []error{fmt.Errorf("--%s: no URL given; write http://HOST:PORT", name)}
	}
	var errs []error
	for _, u := range urls {
		if err := checkURL(u, what); err != nil {
			errs = append(errs, fmt.Errorf("--%s: %w", name, err))
		}
	}
	return errs
}

// isUnspecified reports whether a host stands for all addresses of a machine.
func isUnspecified(host string) bool {
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.IsUnspecified()
}

// IsHTTPS reports whether a URL has the scheme https or unixs.
func IsHTTPS(raw string) bool {
	scheme, _, _ := strings.Cut(raw, ":")
	return unixsocket.Secure(&url.URL{Scheme: strings.ToLower(scheme)})
}

func hasHTTPS(urls []string) bool { return slices.ContainsFunc(urls, IsHTTPS) }

// isLoopback reports whether only this machine can reach a URL.
func isLoopback(raw string) bool {
	u, err := url.Parse(raw)
	return err == nil && (unixsocket.Is(u) || loopbackName.MatchString(u.Hostname()) || net.ParseIP(u.Hostname()).IsLoopback())
}

// loopbackName matches the names that RFC 6761 and the hosts files of Linux distributions give to the loopback addresses.
var loopbackName = regexp.MustCompile(`(?i)^(.+\.localhost|localhost[46]?(\.localdomain[46]?)?|ip6-localhost|ip6-loopback)\.?$`)

// PeerURLs returns the URLs of all peers, and an error for each URL that cannot be connected to.
func PeerURLs(peers []cluster.Peer) (urls []string, errs []error) { return peerURLs(peers, toConnect) }

func peerURLs(peers []cluster.Peer, what urlUse) (urls []string, errs []error) {
	for _, p := range peers {
		for _, u := range p.URLs {
			if err := checkURL(u, what); err != nil {
				errs = append(errs, fmt.Errorf("--initial-cluster: %w", err))
			}
			urls = append(urls, u)
		}
	}
	return urls, errs
}
