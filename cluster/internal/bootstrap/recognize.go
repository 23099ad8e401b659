package bootstrap

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

// A process without data and without a cluster key has only its flags to tell its cluster from others. That a
// cluster responds at a listed URL is not enough, because a stale DNS record can lead anywhere. The cluster id is
// too strict a test, because the list of a cluster that has grown or was restored no longer yields that id.
// So the cluster's own list of members must agree with the flags.

const unrecognizedAdvice = "if a DNS record is stale, this member continues when it is corrected; " +
	"to join that cluster, list its members in --initial-cluster with the names and peer URLs that witanctl member list shows, " +
	"or give all members the same --initial-cluster-token other than the default, or first register this member with witanctl member add"

// unrecognizedError replaces the response of a cluster that the flags do not describe.
type unrecognizedError struct{ members []peer.Member }

func (e unrecognizedError) Error() string {
	return fmt.Sprintf("another cluster responds there, with the members %s", describeMembers(e.members))
}

func (e unrecognizedError) advice() string {
	if len(e.members) != 1 {
		return unrecognizedAdvice
	}
	return unrecognizedAdvice + "; " + strayAdvice
}

// recognizes reports whether a response comes from the cluster that InitialCluster describes.
func (c *Config) recognizes(r response) bool {
	if id, err := c.InitialMemberIdentity(); err == nil && r.Cluster == peer.Target(id.ClusterID) {
		return true
	}
	for _, p := range c.InitialCluster {
		if slices.ContainsFunc(r.Members, p.identifies) {
			return true
		}
	}
	isMissing := func(p Peer) bool { return p.Name != c.Name && !slices.ContainsFunc(r.Members, p.resembles) }
	return !slices.ContainsFunc(c.InitialCluster, isMissing)
}

// mayJoin is recognizes for a process that wants to join. A token that the operator has chosen identifies the cluster
// too, so the flags may list only an alias, such as a load balancer. Two clusters may share a token, so it never
// counts as evidence against a member that has data.
func (c *Config) mayJoin(r response) bool {
	return c.recognizes(r) || c.sharesToken(r)
}

// sharesToken reports whether the responding member, or the founders of its cluster, have the token that the operator has chosen.
func (c *Config) sharesToken(r response) bool {
	// The hash describes only that member's settings. The IDs of a cluster's initial members follow from its token.
	hasOurToken := func(m peer.Member) bool {
		return m.ID == membership.MemberID(slices.Sorted(slices.Values(m.PeerURLs)), c.Token)
	}
	return c.TokenGiven && (r.TokenHash == c.TokenHash(r.Cluster) || slices.ContainsFunc(r.Members, hasOurToken))
}

// checkToken returns an error if the operator has chosen one token for this process, and another for the cluster that
// it would join. The default token says nothing, and witanctl member add overrides the tokens.
func (c *Config) checkToken(responses []response) error {
	var other *response
	for i, r := range responses {
		switch {
		case !r.established():
		case c.sharesToken(r), c.awaitedBy(r.Members):
			return nil
		case c.TokenGiven && r.TokenHash != 0:
			other = &responses[i]
		}
	}
	if other == nil {
		return nil
	}
	return fmt.Errorf("cluster: the cluster at %s has another --initial-cluster-token than %q, so this member does not join it; "+
		"correct the token or --initial-cluster, or first register this member with witanctl member add", other.url, c.Token)
}

// TokenHash returns the peer.Info.TokenHash of a member of the given cluster that has these settings.
func (c *Config) TokenHash(cluster string) uint64 {
	if !c.TokenGiven {
		return 0
	}
	return membership.MemberID([]string{cluster}, c.Token)
}

// identifies reports whether an entry names a member unambiguously. IP addresses are reused, so with those the
// member's name must agree too.
func (p Peer) identifies(m peer.Member) bool {
	sameName := p.Name == m.Name || p.Name == "" || m.Name == ""
	return slices.ContainsFunc(p.URLs, func(u string) bool {
		return slices.Contains(m.PeerURLs, u) && (sameName || dnsName(u) != "")
	})
}

// resembles reports whether an entry could be a member under another name, or with its address spelled differently.
func (p Peer) resembles(m peer.Member) bool {
	for _, given := range p.URLs {
		for _, stored := range m.PeerURLs {
			if given == stored || p.Name == m.Name && isAlias(given, stored) {
				return true
			}
		}
	}
	return false
}

// isAlias reports whether two URLs spell one address. Two unrelated DNS names do not count even if they resolve
// alike, because that is just what a stale record looks like.
func isAlias(a, b string) bool {
	related := strings.HasPrefix(dnsName(a), dnsName(b)) || strings.HasPrefix(dnsName(b), dnsName(a))
	return related && membership.SameURLs([]string{a}, []string{b})
}

// dnsName returns the host of a URL with a final dot, or "" if it is an IP address.
func dnsName(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil || net.ParseIP(u.Hostname()) != nil {
		return ""
	}
	return strings.ToLower(strings.TrimSuffix(u.Hostname(), ".")) + "."
}

// expectsSelf reports whether a cluster has a member at the peer URLs of this process.
func (c *Config) expectsSelf(r response) bool {
	return slices.ContainsFunc(r.Members, Peer{Name: c.Name, URLs: c.PeerURLs}.resembles)
}

// screen turns the responses of the established clusters that fail a test into failures.
func screen(responses []response, isOwn func(response) bool) []response {
	for i, r := range responses {
		if r.established() && !isOwn(r) {
			responses[i] = response{url: r.url, err: unrecognizedError{r.Members}}
		}
	}
	return responses
}
