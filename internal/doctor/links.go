package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/shell"
)

// checkLinks finds the members that run, and that m cannot connect to. checkState reports those that do not run.
func (f *Findings) checkLinks(m *Member, members []*Member) {
	if m.metrics["witan_peer_dns_outage"] > 0 {
		f.add(Warning, m.label()+" gets no response from DNS, and uses the last addresses of its peers", "Repair DNS before you restart a member, because a restart clears the cached addresses.")
	}
	for _, to := range members {
		if heard, _ := peersOn(to, members); to == m || !to.Responded() && heard == nil {
			continue
		}
		up, known := seriesOnPeer(m, "witan_peer_up", to)
		failure, fails := seriesOnPeer(m, "witan_peer_connect_error", to)
		_, failsBack := seriesOnPeer(to, "witan_peer_connect_error", m)
		switch {
		case fails:
			risk := "Until the connection is repaired, losing another member can make the cluster unavailable."
			if failure.labels["connected"] == "true" {
				risk = "Only the existing connections still work, so fix this before you restart either member."
			}
			f.add(Warning, fmt.Sprintf("%s cannot connect to %s at %s: %s",
				m.label(), to.label(), shell.Printable(strings.Join(to.PeerURLs, ",")), shell.Printable(failure.labels["reason"])),
				fmt.Sprintf("Check the firewalls, routes and DNS from the machine of %[1]s to that peer URL, and the peer flags of %[2]s. The log of %[1]s shows the full error. %[3]s",
					m.label(), to.label(), risk))
		case known && up.value == 0 && !failsBack && m.State == StateReady && to.State == StateReady: // releases up to 0.6.0 say no more
			f.add(Warning, fmt.Sprintf("%s has no contact with %s", m.label(), to.label()),
				"If this persists, check the firewalls, routes and DNS between their peer URLs, in both directions. Until the connection is repaired, losing another member can make the cluster unavailable.")
		}
	}
}

// markCutOff corrects the reason of the members whose link to a working leader is broken. From where they stand,
// the cluster has no quorum.
func markCutOff(members []*Member) {
	broken := func(from, to *Member) bool {
		failure, fails := seriesOnPeer(from, "witan_peer_connect_error", to)
		return fails && failure.labels["connected"] != "true"
	}
	for _, leader := range members {
		if leader.State != StateReady || !slices.ContainsFunc(leader.Replicas(), func(r Replica) bool { return r.Leader == leader.ID }) {
			continue
		}
		for _, m := range members {
			if m.ready.failsOnly("leader", "quorum") && (broken(m, leader) || broken(leader, m)) {
				m.Reason, m.cutOff = "it is cut off from the leader "+leader.label(), true
			}
		}
	}
}

// seriesOnPeer returns the series of a metric in which m speaks of a peer.
func seriesOnPeer(m *Member, name string, peer *Member) (series, bool) {
	all := seriesOf(m.metricsText, name)
	if i := slices.IndexFunc(all, func(s series) bool { return s.labels["peer_id"] == peer.ID }); i >= 0 {
		return all[i], true
	}
	return series{}, false
}
