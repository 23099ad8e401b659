package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/shell"
)

// checkLinks finds the members that run, and that m cannot connect to. checkState reports those that do not run.
func (f *Findings) checkLinks(m *Member, members []*Member) {
	f.checkPeerDNS(m, members)
	for _, to := range members {
		if heard, _ := peersOn(to, members); to == m || !to.Responded() && heard == nil {
			continue
		}
		up, known := seriesOnPeer(m, "witan_peer_up", to)
		failure, fails := seriesOnPeer(m, "witan_peer_connect_error", to)
		_, failsBack := seriesOnPeer(to, "witan_peer_connect_error", m)
		stalls, _ := seriesOnPeer(m, "witan_peer_stalls", to)
		switch {
		case fails:
			risk := "Until the connection is repaired, losing another member can make the cluster unavailable."
			if failure.labels["connected"] == "true" {
				risk = "Only the existing connections still work, so fix this before you restart either member."
			}
			f.add(Warning, fmt.Sprintf("%s cannot connect to %s at %s: %s",
				m.label(), to.label(), shell.Printable(strings.Join(to.PeerURLs, ",")), shell.Printable(failure.labels["reason"])),
				fmt.Sprintf("%s The log of %s shows the full error. %s", linkAdvice(failure.labels["reason"], m, to), m.label(), risk))
		case stalls.value > 0:
			f.add(Warning, fmt.Sprintf("the connections from %s to %s open, but then stall again and again", m.label(), to.label()), mtuAdvice)
		case known && up.value == 0 && !failsBack && m.State == StateReady && to.State == StateReady: // neither has recorded a reason
			f.add(Warning, fmt.Sprintf("%s has no contact with %s", m.label(), to.label()),
				"If this persists, check the firewalls, routes and DNS between their peer URLs, in both directions. Until the connection is repaired, losing another member can make the cluster unavailable.")
		}
	}
}

const mtuAdvice = "The peer port is open, so the network probably loses large packets. " +
	"Compare the MTU of both machines with that of any tunnel or overlay network between them, for example with ping -M do -s 1472."

// linkAdvice says what to do when one running member cannot connect to another.
func linkAdvice(reason string, from, to *Member) string {
	switch {
	case reason == formats.Stalled && to.Responded(): // a process that hangs looks the same to its peers
		return mtuAdvice
	case reason == formats.OutOfDate:
		return clockAdvice([]*Member{from, to})
	case reason == formats.Proxied:
		return "No data is at fault. Forward the peer port as plain TCP, or see docs/troubleshooting.md for what an HTTP proxy must do."
	case reason == formats.NotPeerPort:
		return "Compare that URL with the --listen-peer-urls of " + to.label() + ", and correct it with witanctl member update."
	}
	return fmt.Sprintf("Check the firewalls, routes and DNS from the machine of %s to that peer URL, and the peer flags of %s.", from.label(), to.label())
}

// checkPeerDNS reports the peers that m reaches only at a remembered address. It skips a peer that is down, because
// the name of a container disappears when the container stops.
func (f *Findings) checkPeerDNS(m *Member, members []*Member) {
	var affected []*Member
	for _, to := range members {
		outage, _ := seriesOnPeer(m, "witan_peer_dns_outage", to)
		_, fails := seriesOnPeer(m, "witan_peer_connect_error", to)
		heard, _ := peersOn(to, members)
		if outage.value > 0 && (to.Responded() || heard != nil && !fails) {
			affected = append(affected, to)
		}
	}
	if affected != nil {
		f.add(Warning, fmt.Sprintf("%s cannot find %s through DNS, and uses the last known addresses", m.label(), labels(affected)),
			"Repair DNS before you restart a member, because a restart clears the cached addresses. If a member has just moved, wait for its record to be updated.")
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
