package hostcheck

import "testing"

func TestRules(t *testing.T) {
	// The letters say who accepts the host: the client port (c) and the peer port (p) on all interfaces, and both on loopback (l).
	for _, tt := range []struct{ host, withoutList, withList string }{
		{"127.0.0.1:2379", "cpl", "pl"},
		{"[::1]:2379", "cpl", "pl"},
		{"[fe80::1%eth0.5]", "cpl", "pl"},
		{"localhost.:2379", "cpl", "l"},
		{"etcd", "cpl", "l"},
		{"", "cpl", "l"},
		{"app.LOCALHOST", "cpl", "l"},
		{"Own.Example.:2379", "cpl", "pl"},
		{"listed.example", "cp", "cpl"},
		{"page.example:2379", "cp", ""},
		{"page.example.", "cp", ""},
		{"localhost.page.example", "cp", ""},
		{"127.0.0.1.page.example", "cp", ""},
		{"sub.own.example", "cp", ""},
	} {
		own := []string{"own.example"}
		for want, rules := range map[*string]Rules{
			&tt.withoutList: {Own: own}, &tt.withList: {Own: own, Listed: []string{"listed.example"}}, new("cpl"): {Listed: []string{"*"}},
		} {
			got := ""
			if rules.CheckClient(tt.host, false) == nil {
				got += "c"
			}
			if rules.CheckPeer(tt.host, false) == nil {
				got += "p"
			}
			onLoopback := rules.CheckClient(tt.host, true) == nil
			if onLoopback {
				got += "l"
			}
			if got != *want || onLoopback != (rules.CheckPeer(tt.host, true) == nil) {
				t.Errorf("%q with %q: accepted by %q, want %q", tt.host, rules.Listed, got, *want)
			}
		}
	}
}
