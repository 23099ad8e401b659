package doctor

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/util/tlserror"
)

func TestDiagnose(t *testing.T) {
	for want, fault := range map[string]func(*Member){
		"different data":     func(m *Member) { m.Groups[0].Hash = "other" },
		"data in group flat": func(m *Member) { m.Added[0].Hash = "other" },
		"data on c":          func(m *Member) { m.readMetrics(`witan_peer_data_differs{peer="c"} 1`) },
		"8999 log entries":   func(m *Member) { m.Groups[0] = Replica{RaftIndex: 1, Hash: "older"} },
		"versions: 0.4.0, 1": func(m *Member) { m.readMetrics(`witan_build_info{commit="c",version="0.4.0"} 1`) },
		"refuses writes":     func(m *Member) { m.readMetrics("witan_read_only 1") },
		"alarm NOSPACE":      func(m *Member) { m.readMetrics("witan_v3_no_space 1") },
		"alarm CORRUPT":      func(m *Member) { m.readMetrics("witan_v3_corrupt 1") },
		"90 B of a quota": func(m *Member) {
			m.readMetrics("witan_v3_revision 9\nwitan_v3_quota_bytes 100\nwitan_v3_live_bytes 90")
		},
		"never compacted": func(m *Member) {
			m.readMetrics("witan_v3_revision 9\nwitan_v3_quota_bytes 100\nwitan_v3_history_bytes 90")
		},
		"free disk space":            func(m *Member) { m.readMetrics("witan_disk_free_bytes 1e+06\nwitan_disk_size_bytes 1e+09") },
		"90 of 100 file":             func(m *Member) { m.readMetrics("process_open_fds 90\nprocess_max_fds 100") },
		"no recent backup":           func(m *Member) { m.readMetrics("witan_backup_interval_seconds 60\nwitan_backup_age_seconds +Inf") },
		"changed TLS file for peers": func(m *Member) { m.readMetrics(`witan_tls_reload_failed{side="peer"} 1`) },
		"2 voting members":           func(m *Member) { m.IsLearner = true },
		"differ in /version":         func(m *Member) { m.EtcdVersion = "2.3.8" },
		"by 1m0s":                    func(m *Member) { m.skew = time.Minute },
		"without TLS":                func(m *Member) { m.PeerURLs = []string{"http://10.0.0.1:2380"} },
	} {
		members := make([]*Member, 3)
		for i := range members {
			members[i] = &Member{State: StateReady, Version: "1", EtcdVersion: "3.7.4", Groups: []Replica{{RaftIndex: 9000}}, Added: []Replica{{Kind: "flat", RaftIndex: 9000}}}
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
		var f Findings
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
		{silent, StateReady, misses, "If it runs but hangs, restart it. If it is lost: witanctl member remove b0"},
		{silent, StateReady, misses, "install the other members' release if it has an older release; if its data directory is still rejected, " +
			`follow "Add or replace a member" in docs/without-key.md. If it runs but hangs, restart it. If it is lost: witanctl member remove b0`},
		{silent, StateUnready, misses, "Start it if"},
		{silent, StateUnreachable, "", "Start it if"},
		{silent, StateReady, hears, "a has heard from it"},
		{responseError{silent}, StateReady, misses, "A server answers"},
		{&tlserror.RefusedError{Err: silent}, StateReady, misses, "--ca-file"},
		{&tlserror.RefusedError{Err: silent, Remote: true}, StateReady, misses, "--key-file"},
	} {
		a, b := &Member{State: tt.state, metricsText: tt.metrics}, &Member{State: StateUnreachable, err: tt.err}
		a.Name, b.ID = "a", "b0"
		if got := adviceFor(b, []*Member{a, b}); !strings.Contains(got, tt.want) || strings.Contains(got, "remove") != strings.Contains(tt.want, "remove") {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestFullDiskIsNoLostQuorum(t *testing.T) {
	for _, leaderless := range []bool{false, true} {
		var f Findings
		f.checkQuorum([]*Member{{State: StateUnready, leaderless: leaderless}, {State: StateUnreachable}, {State: StateUnreachable}})
		if len(f) > 0 != leaderless {
			t.Errorf("leaderless %v: %v", leaderless, f)
		}
	}
}

func TestCheckGuest(t *testing.T) {
	for _, tt := range []struct{ read, write, want string }{
		{"/public/*", "/public/*", "[]"},
		{"/*", "", "read every key of v2 witanctl -u root role revoke guest --path '/*' --read}"},
		{"*", "/a", "--path '*' --read}"},
		{"", "/*", "--write}"},
		{"/*", "/*", "--readwrite}"},
	} {
		var f Findings
		if f.checkGuest("every key of v2", strings.Fields(tt.read), strings.Fields(tt.write)); !strings.Contains(fmt.Sprint(f), tt.want) {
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
		var f Findings
		f.checkEtcdVersion([]*Member{{EtcdVersion: tt.claimed, Upgrade: &Upgrade{Cluster: tt.cluster}}})
		if told := len(f) == 1 && strings.Contains(f[0].Advice, "--etcd-version=3.7"); told != tt.told {
			t.Errorf("%+v: found %v", tt, f)
		}
	}
}

func TestForcedMemberBesideTheOthers(t *testing.T) {
	member := func(id, leader string, voters ...string) *Member {
		return &Member{Identity: Identity{ID: id}, State: StateReady, Groups: []Replica{{Leader: leader, Voters: voters}}}
	}
	var growing, split Findings
	growing.checkSplit([]*Member{member("a", "a", "a"), member("b", "a", "a")})
	split.checkSplit([]*Member{member("a", "a", "a"), member("b", "b", "a", "b", "c"), member("c", "b", "a", "b", "c")})
	if len(growing) > 0 || len(split) != 1 || !strings.HasPrefix(split[0].What, "a serves as a cluster of its own") {
		t.Errorf("found %v in a cluster that grows, and %v in one that is split", growing, split)
	}
}
