package fault

import (
	"io"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

func TestSelectKinds(t *testing.T) {
	for name, tc := range map[string]struct {
		kind    procs.Kind
		members int
		faults  string
		want    string // empty if the selection must fail
	}{
		"family and kind":         {procs.Witan, 3, "members,pause", "pause replace join-leave"},
		"alias":                   {procs.Witan, 3, "rot", "bit-rot"},
		"all that are possible":   {procs.Etcd, 1, "", "kill stop pause kill-all cpu memory descriptors"},
		"impossible but required": {procs.Witan, 1, "kill,network", ""},
		"unknown":                 {procs.Witan, 3, "kill,flood", ""},
	} {
		t.Run(name, func(t *testing.T) {
			run := harness.NewRun("x", harness.Config{Kind: tc.kind, Members: tc.members}, io.Discard)
			nem, err := NewNemesis(workload.NewDriver(run), NemesisOptions{Faults: tc.faults}, &procs.Config{})
			var selected []string
			if err == nil {
				for _, k := range nem.kinds {
					selected = append(selected, k.name)
				}
			}
			if got := strings.Join(selected, " "); got != tc.want {
				t.Errorf("got %q (error: %v), want %q", got, err, tc.want)
			}
		})
	}
}
