package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func v3Member(name string, raftIndex uint64, hash string) *Member {
	m := &Member{Identity: Identity{Name: name}, Added: []Replica{{Kind: v3Kind, RaftIndex: raftIndex, Hash: hash}}}
	m.readMetrics("witan_v3_revision 7\nwitan_v3_keys 3")
	return m
}

func TestHashesAreComparedAtTheSameLogEntry(t *testing.T) {
	members := []*Member{v3Member("", 5, "a"), v3Member("", 5, "a"), v3Member("", 6, "b"), v3Member("", 7, "c"), v3Member("", 7, "d")}
	AddV3Status(members)
	for i, want := range []string{"same", "same", "", "differs", "differs"} {
		if got := members[i].V3.Hash; got != want {
			t.Errorf("member %d: %q, want %q", i, got, want)
		}
	}
	if earlier := (&Member{metrics: map[string]float64{}}); AddV3Status([]*Member{earlier}) || earlier.V3 != nil {
		t.Error("a member of an earlier release is shown with v3's figures")
	}
}

func TestAuthInOneAPI(t *testing.T) {
	a, b := []*Member{v3Member("a", 0, "")}, []*Member{v3Member("b", 0, "")}
	on, off := &caller{Enabled: true}, &caller{}
	for _, tt := range []struct {
		access access
		want   string
	}{
		{access{guest: off}, "[{note authentication is off"},
		{access{guest: on}, "[]"}, // an earlier release
		{access{guest: on, v3: authStatus{Enabled: true}}, "[]"},
		{access{guest: on, locked: a}, "[{warning authentication is on in v2 only, and the keys of v3, which has 3, are refused"},
		{access{guest: off, v3: authStatus{Enabled: true}, locked: a}, "[{warning authentication is on in v3 only, and the keys of v2 are refused"},
		{access{guest: off, v3: authStatus{Enabled: true}, open: a}, "[{warning authentication is on in v3 only, and everybody may read and write the keys of v2"},
		{access{guest: on, open: a, locked: b}, "open to everybody at a but refused at b"},
	} {
		var f Findings
		if f.checkAccess(nil, tt.access); len(f) > 1 || !strings.Contains(fmt.Sprint(f), tt.want) {
			t.Errorf("found %v, want %q", f, tt.want)
		}
	}
}

func TestDNSUnderAuthOfV3(t *testing.T) {
	const refusing = "witan_dns_refusing 1\n"
	plain, serving := v3Member("plain", 0, ""), v3Member("serving", 0, "")
	serving.readMetrics("witan_v3_revision 7\n" + refusing)
	onlyV3 := func(locked []*Member) access {
		return access{guest: &caller{}, v3: authStatus{Enabled: true}, locked: locked}
	}
	for _, tt := range []struct {
		access        access
		gateway, want string
	}{
		{onlyV3([]*Member{plain}), "", "[]"},
		{onlyV3([]*Member{plain, serving}), "", "[{problem DNS refuses every query at serving:"},
		{onlyV3([]*Member{plain}), refusing, "[{problem DNS refuses every query at the gateway g: the services"},
		{access{guest: &caller{Enabled: true}}, "witan_dns_refusing 0\n", "[]"},
		{access{guest: &caller{Enabled: true}}, refusing, "[{problem DNS refuses every query at the gateway g: its user"},
	} {
		var f Findings
		if f.checkRefusingDNS(slices.Concat(tt.access.open, tt.access.locked, tt.access.guarded), tt.access, map[string]string{"g": tt.gateway}); !strings.HasPrefix(fmt.Sprint(f), tt.want) {
			t.Errorf("found %v, want %q", f, tt.want)
		}
	}
}
