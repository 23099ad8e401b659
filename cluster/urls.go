package cluster

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// MaxPeerURLs is how many peer URLs a member may have. All members keep them, try them in turn, and tell
// them at every connection.
const MaxPeerURLs = 16

// maxHostName is the longest name that DNS has.
const maxHostName = 253

// ErrTooManyPeerURLs refuses more than MaxPeerURLs.
var ErrTooManyPeerURLs = fmt.Errorf("a member has at most %d peer URLs", MaxPeerURLs)

// CheckPeerURL says what is wrong with a peer URL, nil if nothing is. What etcd
// refuses is refused in its words and its order (contract §4.1), and then what
// etcd takes although no member can be reached there.
func CheckPeerURL(raw string) error {
	u, err := url.Parse(raw)
	if err != nil {
		return err
	}
	if !slices.Contains([]string{"http", "https", "unix", "unixs"}, u.Scheme) {
		return fmt.Errorf("URL scheme must be http, https, unix, or unixs: %s", raw)
	}
	host, port, err := net.SplitHostPort(u.Host)
	if err != nil {
		return fmt.Errorf(`URL address does not have the form "host:port": %s`, raw)
	}
	if u.Path != "" {
		return fmt.Errorf("URL must not contain a path: %s", raw)
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("members talk to each other by http or https, not by %s: %s", u.Scheme, raw)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" {
		return fmt.Errorf("URL must have a host and a port from 1 to 65535: %s", raw)
	}
	if len(host) > maxHostName {
		return fmt.Errorf("URL must have a host of at most %d characters", maxHostName)
	}
	if strings.Contains(host, "%") {
		return fmt.Errorf("URL must not have an IPv6 zone, which other machines do not know: %s", raw)
	}
	if u.User != nil || u.RawQuery != "" || u.ForceQuery || u.Fragment != "" {
		return fmt.Errorf("URL must be http://HOST:PORT and no more: %s", raw)
	}
	return nil
}

// CanonicalPeerURLs returns URLs that were checked as they are kept: as Go writes them, each once, in ascending order.
func CanonicalPeerURLs(checked []string) []string {
	urls := slices.Clone(checked)
	for i, raw := range urls {
		if u, err := url.Parse(raw); err == nil {
			urls[i] = u.String()
		}
	}
	slices.Sort(urls)
	return slices.Compact(urls)
}

// checkPeerURLs checks all peer URLs that somebody gives for a member.
func checkPeerURLs(urls []string) error {
	switch {
	case len(urls) == 0:
		return errors.New("no valid URLs given")
	case len(urls) > MaxPeerURLs:
		return ErrTooManyPeerURLs
	}
	for _, u := range urls {
		if err := CheckPeerURL(u); err != nil {
			return err
		}
	}
	return nil
}

// SameURLs reports whether two lists of URLs lead to the same places: by their
// text or, failing that, by the addresses their hosts resolve to. It may ask
// the resolver.
func SameURLs(a, b []string) bool {
	return equalSets(a, b) || len(a) == len(b) && equalSets(resolved(a), resolved(b))
}

func equalSets(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// resolved replaces host names by addresses where the resolver knows them.
func resolved(urls []string) []string {
	addrs := make([]string, len(urls))
	for i, raw := range urls {
		addrs[i] = raw
		u, err := url.Parse(raw)
		if err != nil {
			continue
		}
		if tcp, err := net.ResolveTCPAddr("tcp", u.Host); err == nil {
			addrs[i] = u.Scheme + "://" + tcp.String()
		}
	}
	return addrs
}
