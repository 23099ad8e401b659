package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/shell"
)

// checkAccessSettings compares the flags that decide who gets in. Earlier releases do not report them.
func (f *Findings) checkAccessSettings(members []*Member) {
	holders := map[string]map[string][]*Member{} // by flag and value
	for _, m := range members {
		for _, s := range seriesOf(m.metricsText, "witan_access_setting_info") {
			flag, value := s.labels["flag"], s.labels["value"]
			if holders[flag] == nil {
				holders[flag] = map[string][]*Member{}
			}
			holders[flag][value] = append(holders[flag][value], m)
		}
	}
	for _, flag := range slices.Sorted(maps.Keys(holders)) {
		var sides []string
		for _, value := range slices.Sorted(maps.Keys(holders[flag])) {
			sides = append(sides, shell.Printable(value)+" at "+labels(holders[flag][value]))
		}
		if len(sides) > 1 {
			f.add(Warning, "the members differ in who gets in: --"+shell.Printable(flag)+" is "+strings.Join(sides, " but "),
				"Give all members the same setting. Each member serves all keys, so the least protected member decides.")
		}
	}
}

// checkRotation finds the members that are behind in a rotation of the cluster key.
func (f *Findings) checkRotation(members []*Member) {
	newest := 0
	for _, m := range members {
		newest = slices.Max(append(m.keyGenerations(), newest))
	}
	var lacking, rotating []*Member
	for _, m := range members {
		switch trusted := m.keyGenerations(); {
		case trusted == nil:
		case slices.Max(trusted) < newest:
			lacking = append(lacking, m)
		case slices.Min(trusted) < newest:
			rotating = append(rotating, m)
		}
	}
	if lacking != nil {
		f.add(Warning, "the new cluster key is missing at "+labels(lacking), "Copy cluster.key there before you run witan rotate-key --finish.")
	}
	if rotating != nil {
		f.add(Warning, "the previous cluster key still works at "+labels(rotating), `Finish the steps of "Replacing the key" in docs/security.md.`)
	}
}

// keyGenerations returns the generations of the cluster key that a member trusts. The CAs have them in their names.
func (m *Member) keyGenerations() (trusted []int) {
	for _, c := range certificatesOf(m.metricsText) {
		var generation int
		if _, err := fmt.Sscanf(c.Subject, "CN=witan peer CA %s generation %d", new(string), &generation); err == nil {
			trusted = append(trusted, generation)
		}
	}
	return trusted
}
