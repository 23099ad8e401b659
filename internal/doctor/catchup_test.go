package doctor

import "testing"

func TestCatchUpIsShown(t *testing.T) {
	const labels = `{group="flat",peer_id="b",step="send"} `
	const sent = "witan_snapshot_transfer_bytes" + labels + "1024\nwitan_snapshot_transfer_size_bytes" + labels
	for metrics, want := range map[string]string{
		sent + "4096": "b receives a snapshot of group flat from a: 1.0 KiB of about 4.0 KiB",
		sent + "0":    "b receives a snapshot of group flat from a: 1.0 KiB",
		`witan_peer_catch_up_entries{peer_id="b"} 70`: "b has received a snapshot, and lacks 70 later log entries",
		`witan_peer_up{peer_id="b"} 1`:                "b has joined, and catches up",
		`witan_peer_catch_up_entries{peer_id="c"} 70`: "b was added but has never started",
	} {
		leader, added := &Member{Identity: Identity{ID: "a"}, metricsText: metrics}, &Member{Identity: Identity{ID: "b"}, State: StateUnstarted}
		members := []*Member{leader, added}
		added.CatchUp = catchUpOf(added, members)
		var f Findings
		if f.checkState(added, members); len(f) != 1 || f[0].What != want || catchUpOf(leader, members) != nil {
			t.Errorf("found %v, want %q", f, want)
		}
	}
}
