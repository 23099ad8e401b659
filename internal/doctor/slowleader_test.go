package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestSlowLeaderIsShown(t *testing.T) {
	m := &Member{Identity: Identity{Name: "a"}, metrics: map[string]float64{
		"witan_slow_leader_age_seconds": 61.5, "witan_slow_leader_sync_seconds": 0.2, "witan_slow_leader_peer_sync_seconds": 0.0015,
	}}
	const want = "a gave its leadership away 1m1s ago because its disk was slow: 200 ms to sync a write, against 1.5 ms on its peers"
	if f := diagnose([]*Member{m}, access{}, nil); !slices.ContainsFunc(f, func(f Finding) bool { return f.What == want }) {
		t.Errorf("found %v", f)
	}
}

func TestDiskThatHasJustBecomeSlow(t *testing.T) {
	m := &Member{Identity: Identity{Name: "a"}, metrics: map[string]float64{
		"witan_recent_sync_seconds": 0.2, "witan_raft_log_fsync_duration_seconds_sum": 1000, "witan_raft_log_fsync_duration_seconds_count": 1e6,
	}}
	if f := diagnose([]*Member{m}, access{}, nil); !slices.ContainsFunc(f, func(f Finding) bool { return f.What == "a needs 200 ms to sync a write" }) {
		t.Errorf("found %v", f)
	}
	m.State = StateUnready
	if f := fmt.Sprint(diagnose([]*Member{m}, access{}, nil)); !strings.Contains(f, "Its disk is slow") {
		t.Errorf("found %s", f)
	}
}
