package doctor

import (
	"strings"
	"testing"
)

func TestUnstartedMemberMayHaveLeftoverData(t *testing.T) {
	m := &Member{Identity: Identity{ID: "b"}, State: StateUnstarted}
	var f Findings
	f.checkState(m, []*Member{m})
	if len(f) != 1 || !strings.Contains(f[0].Advice, "cluster of its own") {
		t.Errorf("found %v", f)
	}
}
