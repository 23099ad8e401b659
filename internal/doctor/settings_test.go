package doctor

import "testing"

func TestAccessSettingsAreCompared(t *testing.T) {
	member := func(name, ca string) *Member {
		return &Member{Identity: Identity{Name: name}, metricsText: `witan_access_setting_info{flag="cors",value="set"} 1
witan_access_setting_info{flag="trusted-ca-file",value="` + ca + `"} 1`}
	}
	members := []*Member{member("a", "set"), member("b", "set"), {Identity: Identity{Name: "older"}}}
	var f Findings
	if f.checkAccessSettings(members); len(f) != 0 {
		t.Errorf("equal settings: %v", f)
	}
	f.checkAccessSettings(append(members, member("c", "not set")))
	if len(f) != 1 || f[0].What != "the members differ in who gets in: --trusted-ca-file is not set at c but set at a, b" {
		t.Errorf("found %v", f)
	}
}
