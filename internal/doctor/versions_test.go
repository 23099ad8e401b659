package doctor

import "testing"

func TestEvictedVersionsAreOneNote(t *testing.T) {
	for count, notes := range map[string]int{"0": 0, "7": 1} {
		var m Member
		var f Findings
		m.readMetrics(`witan_versions_evicted_total{group="0"} ` + count)
		if f.checkVersions([]*Member{&m, &m}); len(f) != notes {
			t.Errorf("with %s evicted: %v", count, f)
		}
	}
}
