package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/shell"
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
		if urls == nil {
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
			f.add(Problem, what, fmt.Sprintf("That URL belongs to member %s. Check the address and the data directory of %s, and restart it. "+
				"If the other member is gone for good: witanctl member remove %[1]s && %[3]s", shell.Quote(members[holder].ID), m.label(), updateCommand(m, urls)))
			continue
		default:
			first, then = append(first, updateCommand(m, respelled(urls))), append(then, updateCommand(m, urls))
		}
		moved = append(moved, what)
	}
	advice := "If the stored URL is right, restart the member with it. Otherwise, before another member moves: "
	if then != nil {
		advice = "Members have each other's addresses or data directories. To keep them so, free the URLs by way of another spelling: "
	}
	if moved != nil {
		f.add(Problem, strings.Join(moved, "; "), advice+strings.Join(append(first, then...), " && "))
	}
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
