package status

import (
	"strings"
	"testing"
	"time"
)

func TestDiagnose(t *testing.T) {
	for want, fault := range map[string]func(*member){
		"different data":     func(m *member) { m.Groups[0].Hash = "other" },
		"unreadable log":     func(m *member) { m.Groups[0].Skipped = 1 },
		"8999 log entries":   func(m *member) { m.Groups[0] = replica{RaftIndex: 1, Hash: "older"} },
		"different versions": func(m *member) { m.readMetrics(`witan_build_info{commit="c",version="2"} 1`) },
		"refuses writes":     func(m *member) { m.readMetrics("witan_read_only 1") },
		"free disk space":    func(m *member) { m.readMetrics("witan_disk_free_bytes 1e+06\nwitan_disk_size_bytes 1e+09") },
		"90 of 100 file":     func(m *member) { m.readMetrics("process_open_fds 90\nprocess_max_fds 100") },
		"no recent backup":   func(m *member) { m.readMetrics("witan_backup_interval_seconds 60\nwitan_backup_age_seconds +Inf") },
		"by 1m0s":            func(m *member) { m.skew = time.Minute },
		"without TLS":        func(m *member) { m.PeerURLs = []string{"http://10.0.0.1:2380"} },
	} {
		members := make([]*member, 3)
		for i := range members {
			members[i] = &member{State: stateReady, Version: "1", Groups: []replica{{RaftIndex: 9000}}}
			members[i].readMetrics("witan_backup_interval_seconds 60")
		}
		if found := diagnose(members, nil); len(found) > 0 {
			t.Fatalf("a healthy cluster: %v", found)
		}
		fault(members[0])
		measureLag(members)
		if found := diagnose(members, nil); len(found) == 0 || !strings.Contains(found[0].What, want) {
			t.Errorf("found %v, want %q", found, want)
		}
	}
}
