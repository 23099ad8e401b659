package discovery

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster"
)

// formatPeer returns the value that a member registers: NAME=URL for each peer URL. The order and
// the separators are etcd's, so that both programs can use the same service.
func formatPeer(p cluster.Peer) string {
	pairs := make([]string, len(p.URLs))
	for i, u := range p.URLs {
		pairs[i] = p.Name + "=" + u
	}
	slices.Sort(pairs)
	return strings.Join(pairs, ",")
}

// parsePeers parses one registration per member, and checks that names and URLs are valid and
// unique.
func parsePeers(values []string) ([]cluster.Peer, error) {
	var peers []cluster.Peer
	owner := map[string]string{} // of a URL
	for _, value := range values {
		p, err := parsePeer(value)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(peers, func(q cluster.Peer) bool { return q.Name == p.Name }) {
			return nil, fmt.Errorf("discovery: found duplicate name: two members are called %q; "+
				"give every member its own --name and use a new discovery URL", p.Name)
		}
		for _, u := range p.URLs {
			if other, taken := owner[u]; taken {
				return nil, fmt.Errorf("discovery: members %q and %q both have the peer URL %s; "+
					"give every member its own --initial-advertise-peer-urls and use a new discovery URL", other, p.Name, u)
			}
			owner[u] = p.Name
		}
		peers = append(peers, p)
	}
	return peers, nil
}

// parsePeer is the inverse of formatPeer.
func parsePeer(value string) (cluster.Peer, error) {
	var p cluster.Peer
	for pair := range strings.SplitSeq(value, ",") {
		name, raw, ok := strings.Cut(pair, "=")
		if !ok || name == "" || p.Name != "" && name != p.Name {
			return p, fmt.Errorf("discovery: %.200q is not the registration of a member, which reads NAME=http://HOST:PORT; use a new discovery URL", value)
		}
		if err := checkPeerURL(name, raw); err != nil {
			return p, err
		}
		p.Name = name
		p.URLs = append(p.URLs, raw)
	}
	return p, nil
}

func checkPeerURL(name, raw string) error {
	u, err := url.Parse(raw)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Port() == "" || u.Path != "" || u.RawQuery != "" {
		return fmt.Errorf("discovery: invalid peer URL: member %q has %.200q; peer URLs are http://HOST:PORT", name, raw)
	}
	return nil
}
