package status

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/tlserror"
)

func TestDiagnose(t *testing.T) {
	for want, fault := range map[string]func(*member){
		"different data":     func(m *member) { m.Groups[0].Hash = "other" },
		"data in group flat": func(m *member) { m.Added[0].Hash = "other" },
		"unreadable log":     func(m *member) { m.Groups[0].Skipped = 1 },
		"8999 log entries":   func(m *member) { m.Groups[0] = replica{RaftIndex: 1, Hash: "older"} },
		"different versions": func(m *member) { m.readMetrics(`witan_build_info{commit="c",version="2"} 1`) },
		"refuses writes":     func(m *member) { m.readMetrics("witan_read_only 1") },
		"alarm NOSPACE":      func(m *member) { m.readMetrics("witan_v3_no_space 1") },
		"alarm CORRUPT":      func(m *member) { m.readMetrics("witan_v3_corrupt 1") },
		"90 B of a quota": func(m *member) {
			m.readMetrics("witan_v3_revision 9\nwitan_v3_quota_bytes 100\nwitan_v3_live_bytes 90")
		},
		"never compacted": func(m *member) {
			m.readMetrics("witan_v3_revision 9\nwitan_v3_quota_bytes 100\nwitan_v3_history_bytes 90")
		},
		"free disk space":            func(m *member) { m.readMetrics("witan_disk_free_bytes 1e+06\nwitan_disk_size_bytes 1e+09") },
		"90 of 100 file":             func(m *member) { m.readMetrics("process_open_fds 90\nprocess_max_fds 100") },
		"no recent backup":           func(m *member) { m.readMetrics("witan_backup_interval_seconds 60\nwitan_backup_age_seconds +Inf") },
		"changed TLS file for peers": func(m *member) { m.readMetrics(`witan_tls_reload_failed{side="peer"} 1`) },
		"2 voting members":           func(m *member) { m.IsLearner = true },
		"differ in /version":         func(m *member) { m.EtcdVersion = "2.3.8" },
		"by 1m0s":                    func(m *member) { m.skew = time.Minute },
		"without TLS":                func(m *member) { m.PeerURLs = []string{"http://10.0.0.1:2380"} },
	} {
		members := make([]*member, 3)
		for i := range members {
			members[i] = &member{State: stateReady, Version: "1", EtcdVersion: "3.7.4", Groups: []replica{{RaftIndex: 9000}}, Added: []replica{{Kind: "flat", RaftIndex: 9000}}}
			members[i].readMetrics("witan_backup_interval_seconds 60")
		}
		if found := diagnose(members, access{}, nil); len(found) > 0 {
			t.Fatalf("a healthy cluster: %v", found)
		}
		fault(members[0])
		measureLag(members)
		if found := diagnose(members, access{}, nil); len(found) == 0 || !strings.Contains(found[0].What, want) {
			t.Errorf("found %v, want %q", found, want)
		}
	}
}

func TestCheckCertificates(t *testing.T) {
	for _, tt := range []struct {
		kind      string
		soon, now int64
		want      string
	}{
		{"ca", 0, 0, "[]"},
		{"ca", 1, 0, `warning m: the CA CN=a "b"} c for peers expires at 1970-01-01T00:01:00Z`},
		{"ca", 1, 61, "problem m: the CA"},
		{"intermediate", 1, 61, "problem m: the intermediate CA"},
		{"certificate", 1, 61, "problem m: the certificate"},
		{"extra-ca", 1, 61, "warning m: the CA"},
		{"crl", 1, 61, "warning m: the revocation list of"},
	} {
		labels := `{kind="` + tt.kind + `",side="peer",subject="CN=a \"b\"} c"}`
		var f findings
		f.checkCertificates("m", fmt.Sprintf("witan_tls_expires_soon%s %d\nwitan_tls_expiry_timestamp_seconds%[1]s 60\n", labels, tt.soon), time.Unix(tt.now, 0))
		if got := fmt.Sprint(f); !strings.Contains(got, tt.want) {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

func TestRemovalIsAdvisedOnlyForALostMember(t *testing.T) {
	const hears, misses = `witan_peer_up{peer="b",peer_id="b0"} 1`, `witan_peer_up{peer="b",peer_id="b0"} 0`
	silent := errors.New("connection refused")
	for _, tt := range []struct {
		err                  error
		state, metrics, want string // of the other member
	}{
		{silent, stateReady, misses, "member remove b0"},
		{silent, stateUnready, misses, "Start it if"},
		{silent, stateUnreachable, "", "Start it if"},
		{silent, stateReady, hears, "a has heard from it"},
		{answerError{silent}, stateReady, misses, "A server answers"},
		{&tlserror.RefusedError{Err: silent}, stateReady, misses, "--ca-file"},
		{&tlserror.RefusedError{Err: silent, Remote: true}, stateReady, misses, "--key-file"},
	} {
		a, b := &member{State: tt.state, metricsText: tt.metrics}, &member{State: stateUnreachable, err: tt.err}
		a.Name, b.ID = "a", "b0"
		if got := adviceFor(b, []*member{a, b}); !strings.Contains(got, tt.want) || strings.Contains(got, "remove") != strings.Contains(tt.want, "remove") {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestFullDiskIsNoLostQuorum(t *testing.T) {
	for _, leaderless := range []bool{false, true} {
		var f findings
		f.checkQuorum([]*member{{State: stateUnready, leaderless: leaderless}, {State: stateUnreachable}, {State: stateUnreachable}})
		if len(f) > 0 != leaderless {
			t.Errorf("leaderless %v: %v", leaderless, f)
		}
	}
}

func TestCheckGuest(t *testing.T) {
	for _, tt := range []struct{ read, write, want string }{
		{"/public/*", "/public/*", "[]"},
		{"/*", "", "read every key witanctl -u root role revoke guest --path '/*' --read}"},
		{"*", "/a", "--path '*' --read}"},
		{"", "/*", "--write}"},
		{"/*", "/*", "--readwrite}"},
	} {
		var f findings
		if f.checkGuest(strings.Fields(tt.read), strings.Fields(tt.write)); !strings.Contains(fmt.Sprint(f), tt.want) {
			t.Errorf("%+v: %v", tt, f)
		}
	}
}

func TestCheckEtcdVersion(t *testing.T) {
	for _, tt := range []struct {
		cluster int
		claimed string
		told    bool
	}{{1, "2.3.8", false}, {2, "2.3.8", true}, {2, "3.7.4", false}, {2, "", false}} {
		var f findings
		f.checkEtcdVersion([]*member{{EtcdVersion: tt.claimed, Upgrade: &upgrade{Cluster: tt.cluster}}})
		if told := len(f) == 1 && strings.Contains(f[0].Advice, "--etcd-version=3.7"); told != tt.told {
			t.Errorf("%+v: found %v", tt, f)
		}
	}
}
