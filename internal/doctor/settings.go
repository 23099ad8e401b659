package doctor

import (
	"maps"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/util/shell"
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
				"Give all members the same setting. Every member serves all keys, so your data is only as secure as the least protected member.")
		}
	}
}

// setFlagsOf says, for the flags of which the metrics tell no value, whether each is set.
func setFlagsOf(metrics string) map[string]bool {
	isSet := map[string]bool{}
	for _, s := range seriesOf(metrics, "witan_access_setting_info") {
		isSet[s.labels["flag"]] = s.labels["value"] == "set"
	}
	return isSet
}

func hasClusterKey(members []*Member) bool {
	return slices.ContainsFunc(members, func(m *Member) bool { return setFlagsOf(m.metricsText)["cluster-key"] })
}
