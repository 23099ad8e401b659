package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestUpgradeIsToldByTheNewestMember(t *testing.T) {
	old := &Member{Upgrade: &Upgrade{Cluster: 1, Supported: 1, Directory: 1}}
	waiting := &Member{Upgrade: &Upgrade{Cluster: 1, Supported: 2, Directory: 2, WaitsFor: []Wait{{"a0", "a", "older-binary"}, {"c0", "", "of-a-later-release"}}}}
	risen := &Member{Upgrade: &Upgrade{Cluster: 2, Supported: 2, Directory: 2}}
	for _, tc := range []struct {
		members  []*Member
		summary  string
		findings []string
	}{
		{[]*Member{old, {}}, "The cluster has version 1.", nil},
		{[]*Member{old, waiting}, "The cluster has version 1. Version 2 waits: a runs an older release, c0 of-a-later-release.",
			[]string{"warning the cluster stays at version 1 of 2 because a runs", "note the cluster stays", "has prepared for version 2"}},
		{[]*Member{waiting, risen}, "The cluster has version 2.", nil},
	} {
		if got := BestView(tc.members).Summary(); got != tc.summary {
			t.Errorf("got %q, want %q", got, tc.summary)
		}
		var f Findings
		if f.checkUpgrade(tc.members); len(f) != len(tc.findings) {
			t.Fatalf("%s: found %v", tc.summary, f)
		}
		for i, want := range tc.findings {
			if !strings.Contains(fmt.Sprint(f[i]), want) {
				t.Errorf("found %v, want %q", f[i], want)
			}
		}
	}
}
