package doctor

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/util/shell"
)

// unstoredURLs returns the peer URLs that the member advertises, if the cluster has stored others.
func (m *Member) unstoredURLs() []string {
	for _, s := range seriesOf(m.metricsText, "witan_peer_url_mismatch") {
		if s.value > 0 {
			return strings.Split(s.labels["advertised"], ",")
		}
	}
	return nil
}

// checkAddresses finds the members that run at other peer URLs than the stored ones. They serve only as long as they
// can call a member that has not moved. The updates depend on each other, so they make one finding.
func (f *Findings) checkAddresses(members []*Member) {
	var moved, first, then []string
	for _, m := range members {
		urls := m.unstoredURLs()
		if urls == nil || m.ignoresInitialCluster() > 0 { // checkLeftover reports the cause
			continue
		}
		what := fmt.Sprintf("%s advertises the peer URL %s, but the cluster has stored %s", m.label(), strings.Join(urls, ","), strings.Join(m.PeerURLs, ","))
		holder := slices.IndexFunc(members, func(o *Member) bool {
			return o != m && slices.ContainsFunc(urls, func(u string) bool { return slices.Contains(o.PeerURLs, u) })
		})
		switch {
		case holder < 0:
			first = append(first, updateCommand(m, urls))
		case members[holder].unstoredURLs() == nil:
			f.add(Problem, what, fmt.Sprintf("That URL belongs to member %[1]s. Stop member %[2]s, and %[1]s too if it runs at another address. "+
				"Then start %[2]s at %[3]s and %[1]s at %[4]s, each on its own data directory. If %[1]s is gone for good: witanctl member remove %[1]s && %[5]s",
				shell.Quote(members[holder].ID), m.ID, strings.Join(m.PeerURLs, ","), strings.Join(members[holder].PeerURLs, ","), updateCommand(m, urls)))
			continue
		default:
			first, then = append(first, updateCommand(m, respelled(urls))), append(then, updateCommand(m, urls))
		}
		moved = append(moved, what)
	}
	advice := "If the stored URL is right, restart the member with it. Otherwise, store the new URL before any other member changes its address: "
	if then != nil {
		advice = "Members have each other's addresses or data directories. Stop them, and start each one at its stored URL; writes may fail in the meantime. " +
			"To keep the new addresses instead, run these commands, which temporarily put a 0 before the port because two members cannot have the same URL: "
	}
	if moved != nil {
		f.add(Problem, strings.Join(moved, "; "), advice+strings.Join(append(first, then...), " && "))
	}
}

// checkClientURLs finds a member that responds at the host of its peer URL, but at none of its client URLs. An
// endpoint on another host, or localhost on either side, suggests a mapped port, beyond which the URLs may work.
// It only warns, because a public address need not be reachable from inside.
func (f *Findings) checkClientURLs(m *Member) {
	isLocal := func(u string) bool {
		return slices.Contains([]string{"", "localhost", "127.0.0.1", "::1", "0.0.0.0", "::"}, hostOf(u))
	}
	direct := slices.ContainsFunc(m.PeerURLs, func(u string) bool { return hostOf(u) == hostOf(m.Endpoint) })
	mapped := !direct || isLocal(m.Endpoint) || slices.ContainsFunc(m.ClientURLs, isLocal)
	if m.Responded() && !mapped && !slices.Contains(m.ClientURLs, m.Endpoint) {
		f.add(Warning, fmt.Sprintf("%s responds at %s, but not at its advertised client URL %s", m.label(), m.Endpoint, strings.Join(m.ClientURLs, ",")),
			"Restart it with --advertise-client-urls "+shell.Quote(m.Endpoint)+". If clients on another network can reach the URL that it advertises now, list both URLs.")
	}
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

func updateCommand(m *Member, urls []string) string {
	return "witanctl member update " + shell.Quote(m.ID) + " " + shell.Quote(strings.Join(urls, ","))
}

// respelled puts a 0 before each port. The cluster compares URLs as text, so it takes these while another member
// has the originals, and they work even if the operator gets no further.
func respelled(urls []string) (other []string) {
	for _, u := range urls {
		port := strings.LastIndex(u, ":") + 1
		other = append(other, u[:port]+"0"+u[port:])
	}
	return other
}
