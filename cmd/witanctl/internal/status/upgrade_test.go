package status

import (
	"fmt"
	"strings"
	"testing"
)

func TestUpgradeIsToldByTheNewestMember(t *testing.T) {
	old := &member{Upgrade: knowsNoVersions()}
	waiting := &member{Upgrade: &upgrade{Cluster: 1, Supported: 2, Directory: 2, WaitsFor: []wait{{"a0", "a", "older-binary"}, {"c0", "", "of-a-later-release"}}}}
	risen := &member{Upgrade: &upgrade{Cluster: 2, Supported: 2, Directory: 2}}
	for _, tc := range []struct {
		members  []*member
		summary  string
		findings []string
	}{
		{[]*member{old, {}}, "The cluster has version 1.", nil},
		{[]*member{old, waiting}, "The cluster has version 1. Version 2 waits: a runs an older release, c0 of-a-later-release.",
			[]string{"warning the cluster stays at version 1 of 2 because a runs", "note the cluster stays", "has prepared for version 2"}},
		{[]*member{waiting, risen}, "The cluster has version 2.", nil},
	} {
		if got := bestView(tc.members).summary(); got != tc.summary {
			t.Errorf("got %q, want %q", got, tc.summary)
		}
		var f findings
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
