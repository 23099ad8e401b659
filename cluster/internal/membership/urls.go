package membership

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// MaxPeerURLs is how many peer URLs a member may have. They are stored by all members, tried in
// turn, and sent with every new connection.
const MaxPeerURLs = 16

// maxHostName is the maximum length of a DNS name.
const maxHostName = 253

// PeerURLs are the URLs of one member in canonical form: valid, sorted and without duplicates.
type PeerURLs []string

// ParsePeerURLs validates the peer URLs of one member and returns their canonical form. The text of
// the error is meant for the client.
func ParsePeerURLs(raw []string) (PeerURLs, error) {
	switch {
	case len(raw) == 0:
		return nil, errors.New("no valid URLs given")
	case len(raw) > MaxPeerURLs:
		return nil, fmt.Errorf("a member has at most %d peer URLs", MaxPeerURLs)
	}
	urls := make(PeerURLs, len(raw))
	for i := range raw {
		u, err := parsePeerURL(raw[i])
		if err != nil {
			return nil, err
		}
		urls[i] = u.String()
	}
	slices.Sort(urls)
	return slices.Compact(urls), nil
}

// parsePeerURL first makes etcd's checks, in etcd's order and words (docs/internals/v2-contract.md §4.1). It then
// rejects the URLs that etcd accepts although no member can be reached there.
func parsePeerURL(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	if err != nil {
		return nil, err
	}
	if !slices.Contains([]string{"http", "https", "unix", "unixs"}, u.Scheme) {
		return nil, fmt.Errorf("URL scheme must be http, https, unix, or unixs: %s", raw)
	}
	host, port, err := net.SplitHostPort(u.Host)
	if err != nil {
		return nil, fmt.Errorf(`URL address does not have the form "host:port": %s`, raw)
	}
	if u.Path != "" {
		return nil, fmt.Errorf("URL must not contain a path: %s", raw)
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return nil, fmt.Errorf("members are added and updated with http or https, not with %s: %s", u.Scheme, raw)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" {
		return nil, fmt.Errorf("URL must have a host and a port from 1 to 65535: %s", raw)
	}
	if len(host) > maxHostName {
		return nil, fmt.Errorf("URL must have a host of at most %d characters", maxHostName)
	}
	if strings.Contains(host, "%") {
		return nil, fmt.Errorf("URL must not have an IPv6 zone, which other machines do not know: %s", raw)
	}
	if u.User != nil || u.RawQuery != "" || u.ForceQuery || u.Fragment != "" {
		return nil, fmt.Errorf("URL must be http://HOST:PORT and no more: %s", raw)
	}
	return u, nil
}

// SameURLs reports whether two lists of URLs are equal in any order, either as text or after their
// host names are resolved. It may block on DNS.
func SameURLs(a, b []string) bool {
	return equalSets(a, b) || len(a) == len(b) && equalSets(resolved(a), resolved(b))
}

func equalSets(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// resolved replaces each host name that can be resolved by its address.
func resolved(urls []string) []string {
	addrs := make([]string, len(urls))
	for i, raw := range urls {
		addrs[i] = raw
		u, err := url.Parse(raw)
		if err != nil || unixsocket.Is(u) {
			continue
		}
		if tcp, err := net.ResolveTCPAddr("tcp", u.Host); err == nil {
			addrs[i] = u.Scheme + "://" + tcp.String()
		}
	}
	return addrs
}
