package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestRoomRestartsAndBackups(t *testing.T) {
	const (
		disk = "witan_disk_required_bytes 10\nwitan_disk_free_bytes "
		v2   = "witan_store_size_bytes{group=\"0\"} 100\n" + disk
		v3   = "witan_store_size_bytes{group=\"flat\"} 90\nwitan_v3_live_bytes 70\nwitan_v3_history_bytes 30\n" + disk
	)
	for metrics, want := range map[string]string{
		v2 + "210": "",
		v3 + "210": "",
		v2 + "200": "a replacement of a may not fit its disk beside its old data: a snapshot needs about 210 B, and would find 200 B",
		v3 + "100": "even without its old data: a snapshot needs about 210 B, and would find 190 B",

		v2 + "900\nwitan_peer_snapshot_refused{peer_id=\"b\"} 1": "b has refused a snapshot from a for lack of disk space: it needs about 210 B free. Enlarge",
		v2 + "900\nwitan_peer_snapshot_refused{peer_id=\"b\"} 0": "",

		"witan_memory_last_rejection_age_seconds 61.5": "a has rejected clients for lack of memory, most recently 1m1s ago",
		"witan_memory_last_rejection_age_seconds 601":  "",
		"witan_memory_last_rejection_age_seconds +Inf": "",

		"witan_is_leaving 1":            "the removal of a is unfinished",
		"witan_recent_restarts 3":       "",
		"witan_recent_restarts 4":       "a keeps restarting: 4 times",
		"witan_backup_newest_missing 1": "the newest backup of a is missing",
		"witan_backup_newest_damaged 1": "the newest backup of a is cut short",
	} {
		members := []*Member{{Identity: Identity{ID: "a"}, started: time.Now()}, {Identity: Identity{ID: "b"}}, {started: time.Now().Add(-steadyUptime)}}
		members[0].readMetrics(metrics)
		members[1].CatchUp = catchUpOf(members[1], members)
		members[2].readMetrics("witan_recent_restarts 9")
		f := diagnose(members, access{}, nil)
		if len(f) != min(len(want), 1) || want != "" && (f[0].Severity != Warning || !strings.Contains(f[0].What+". "+f[0].Advice, want)) {
			t.Errorf("%q: found %v, want %q", metrics, f, want)
		}
	}
}

func TestUnstartedMemberIsToldItsRoom(t *testing.T) {
	running, added := new(Member), &Member{State: StateUnstarted}
	running.readMetrics("witan_v3_live_bytes 104857600")
	var f Findings
	if f.checkState(added, []*Member{added, running}); len(f) != 1 || !strings.Contains(f[0].Advice, "needs about 200 MiB") {
		t.Errorf("found %v", f)
	}
}
