package doctor

import (
	"fmt"
	"time"
)

// checkSlowLeader finds a member that has stepped aside as leader because of its disk.
func (f *Findings) checkSlowLeader(m *Member) {
	own, peers := m.metrics["witan_slow_leader_sync_seconds"], m.metrics["witan_slow_leader_peer_sync_seconds"]
	if own == 0 {
		return
	}
	age := time.Duration(m.metrics["witan_slow_leader_age_seconds"]) * time.Second
	f.add(Warning, fmt.Sprintf("%s gave its leadership away %s ago because its disk was slow: %.0f ms to sync a write, against %.1f ms on its peers",
		m.label(), age, own*1000, peers*1000), "Move its data directory to a faster or dedicated disk. docs/members.md explains when it can become the leader again.")
}
