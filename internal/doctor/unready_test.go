package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnreadyMember(t *testing.T) {
	const led = "witan_has_leader 1\n"
	for _, tt := range []struct{ failed, own, others, want string }{
		{"quorum", led, led, "too slow to confirm a read in time Check its CPU"},
		{"quorum non_learner", led + "witan_recent_sync_seconds 0.3", led, "in time Its disk is slow"},
		{"quorum", led, led + "witan_recent_sync_seconds 0.3", "the slow disk of b"},
		{"quorum", led, "", "no quorum Read its log"},
		{"quorum leader", "", led, "no quorum Read its log"},
		{"disk", led + "witan_read_only 1", led, "[]"},
	} {
		m, other := &Member{State: StateUnready, Reason: "no quorum"}, &Member{Identity: Identity{ID: "b"}}
		for name := range strings.FieldsSeq(tt.failed) {
			m.ready.Checks = append(m.ready.Checks, struct{ Name, Status string }{name, "failed"})
		}
		m.leaderless = m.ready.leaderless()
		m.readMetrics(tt.own)
		other.readMetrics(tt.others)
		members := []*Member{m, other, other}
		markSlow(members)
		var f Findings
		if f.checkUnready(m, members); !strings.Contains(fmt.Sprint(f), tt.want) {
			t.Errorf("%+v: %v", tt, f)
		}
	}
}
