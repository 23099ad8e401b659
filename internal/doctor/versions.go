package doctor

import "fmt"

// checkVersions notes that undo does not reach as far back as --keep-versions promises. The members evict much the
// same, so it names only the first.
func (f *Findings) checkVersions(members []*Member) {
	for _, m := range members {
		if n := m.metrics["witan_versions_evicted_total"]; n > 0 {
			f.add(Note, fmt.Sprintf("%s has dropped versions early, for lack of room: %.0f since its start", m.label(), n),
				"You may no longer be able to undo some older changes. 'witanctl changes DIR' shows how far back the version history is complete; see docs/point-in-time.md.")
			return
		}
	}
}
