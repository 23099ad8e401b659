package doctor

import (
	"strings"
	"testing"
)

func TestBrokenLinks(t *testing.T) {
	const (
		missesA, missesB = `witan_peer_up{peer_id="a0"} 0` + "\n", `witan_peer_up{peer_id="b0"} 0` + "\n"
		blocked          = `witan_peer_connect_error{connected="false",peer_id="b0",reason="no answer"} 1`
	)
	for name, tc := range map[string]struct{ a, b, want string }{
		"healthy":       {`witan_peer_up{peer_id="b0"} 1`, "#", ""},
		"one direction": {missesB + blocked, missesA, "a cannot connect to b at http://b:2380: no answer"},
		"only new":      {strings.Replace(blocked, "false", "true", 1), "#", "before you restart"},
		"no reason":     {missesB, "#", "a has no contact with b"},
		"no DNS":        {`witan_peer_dns_outage{peer_id="b0"} 1`, "#", "Repair DNS"},
		"b is down":     {missesB + blocked, "", ""},
	} {
		a := &Member{Identity: Identity{ID: "a0", Name: "a"}, State: StateReady}
		b := &Member{Identity: Identity{ID: "b0", Name: "b", PeerURLs: []string{"http://b:2380"}}, State: StateUnreachable}
		if a.readMetrics(tc.a); tc.b != "" {
			b.State = StateReady
			b.readMetrics(tc.b)
		}
		var f Findings
		f.checkLinks(a, []*Member{a, b})
		f.checkLinks(b, []*Member{a, b})
		if len(f) != min(len(tc.want), 1) || len(f) == 1 && !strings.Contains(f[0].What+f[0].Advice, tc.want) {
			t.Errorf("%s: found %v, want %q", name, f, tc.want)
		}
	}
}

func TestCutOffFromTheLeader(t *testing.T) {
	for connected, want := range map[string]string{"false": "it is cut off from the leader a", "true": "no quorum"} {
		a := &Member{Identity: Identity{ID: "a0", Name: "a"}, State: StateReady, Groups: []Replica{{Leader: "a0"}}}
		b := &Member{State: StateUnready, Reason: "no quorum", ready: readinessOf(Response{Body: []byte(`{"checks":[{"name":"quorum"}]}`)})}
		b.readMetrics(`witan_peer_connect_error{connected="` + connected + `",peer_id="a0"} 1`)
		if markCutOff([]*Member{a, b}); b.Reason != want {
			t.Errorf("the reason is %q, want %q", b.Reason, want)
		}
	}
}

func TestAdviceForACutOffMemberStandsAlone(t *testing.T) {
	m := &Member{Identity: Identity{Name: "b"}, cutOff: true, ready: readinessOf(Response{Body: []byte(`{"checks":[{"name":"quorum"}]}`)})}
	var f Findings
	if f.checkUnready(m, []*Member{m}); len(f) != 1 || !strings.Contains(f[0].Advice, "peer URLs") {
		t.Errorf("found %v, want advice to check the peer URLs", f)
	}
}
