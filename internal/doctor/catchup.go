package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/witan-kv/witan/internal/util/shell"
)

// catchUpOf describes the snapshots that m gets. Most of that comes from their senders, because a new member
// has no client URL in the list until it has caught up.
func catchUpOf(m *Member, members []*Member) (steps []string) {
	if sender := refusedSender(m, members); sender != nil {
		return []string{fmt.Sprintf("has refused a snapshot from %s for lack of disk space: it needs about %s free", sender.label(), humanize.IBytes(sender.roomForSnapshots()))}
	}
	var behind float64
	for _, other := range members {
		sizes := seriesOf(other.metricsText, "witan_snapshot_transfer_size_bytes")
		for _, s := range seriesOf(other.metricsText, "witan_snapshot_transfer_bytes") {
			amount := humanize.IBytes(uint64(s.value))
			if i := slices.IndexFunc(sizes, func(size series) bool { return size.key == s.key && size.value > 0 }); i >= 0 {
				amount += " of about " + humanize.IBytes(uint64(sizes[i].value))
			}
			switch group := shell.Printable(s.labels["group"]); {
			case s.labels["step"] == "send" && s.labels["peer_id"] == m.ID:
				steps = append(steps, fmt.Sprintf("receives a snapshot of group %s from %s: %s", group, other.label(), amount))
			case s.labels["step"] == "install" && other == m:
				steps = append(steps, fmt.Sprintf("installs a snapshot of group %s: %s", group, amount))
			}
		}
		for _, s := range seriesOf(other.metricsText, "witan_peer_catch_up_entries") {
			if s.labels["peer_id"] == m.ID {
				behind += s.value
			}
		}
	}
	switch heard, _ := peersOn(m, members); {
	case steps != nil:
		return steps
	case m.State == StateUnready && strings.Contains(m.Reason, "installs a snapshot"): // a starting member has no such metrics
		return []string{shell.Printable(m.Reason[strings.Index(m.Reason, "installs a snapshot"):])}
	case behind > 0:
		return []string{fmt.Sprintf("has received a snapshot, and lacks %.0f later log entries", behind)}
	case m.State == StateUnstarted && heard != nil:
		return []string{"has joined, and catches up"}
	}
	return nil
}

// CatchUpSummary returns a sentence on m.CatchUp, or "".
func (m *Member) CatchUpSummary() string {
	if m.CatchUp == nil {
		return ""
	}
	return m.label() + " " + strings.Join(m.CatchUp, ", and ")
}

// checkCatchUp reports whether its finding explains the state of m. A voter that does not serve remains a problem.
func (f *Findings) checkCatchUp(m *Member, members []*Member) bool {
	if m.CatchUp == nil {
		return false
	}
	advice := "Wait for the member to catch up; its log shows the progress. Avoid restarting it or the leader, because the transfer may then start over."
	if refusedSender(m, members) != nil {
		advice = "Enlarge its disk, or free disk space, for example by moving its old data directory to another disk. The transfer is retried automatically."
	}
	f.add(Warning, m.CatchUpSummary(), advice)
	return m.State == StateUnstarted
}
