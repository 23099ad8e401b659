package status

import (
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi/client"
)

func flatMember(name string, raftIndex uint64, hash string) *member {
	m := &member{Member: client.Member{Name: name}, Added: []replica{{Kind: flatKind, RaftIndex: raftIndex, Hash: hash}}}
	m.readMetrics("witan_v3_revision 7\nwitan_v3_keys 3")
	return m
}

func TestHashesAreComparedAtTheSameLogEntry(t *testing.T) {
	members := []*member{flatMember("", 5, "a"), flatMember("", 5, "a"), flatMember("", 6, "b"), flatMember("", 7, "c"), flatMember("", 7, "d")}
	addFlatSpaces(members)
	for i, want := range []string{"same", "same", "", "differs", "differs"} {
		if got := members[i].V3.Hash; got != want {
			t.Errorf("member %d: %q, want %q", i, got, want)
		}
	}
	if earlier := (&member{metrics: map[string]float64{}}); addFlatSpaces([]*member{earlier}) || len(earlier.V3.figures(nil)) != len(flatColumns) {
		t.Error("a member of an earlier release is shown with v3's figures")
	}
}

func TestAuthInOneAPI(t *testing.T) {
	a, b := []*member{flatMember("a", 0, "")}, []*member{flatMember("b", 0, "")}
	on, off := &client.Identity{Enabled: true}, &client.Identity{}
	for _, tt := range []struct {
		access access
		want   string
	}{
		{access{guest: off}, "[{note authentication is off"},
		{access{guest: on}, "[]"}, // an earlier release
		{access{guest: on, v3Auth: true}, "[]"},
		{access{guest: on, locked: a}, "[{warning authentication is on in v2 only, and the keys of v3, which has 3, are refused"},
		{access{guest: off, v3Auth: true, locked: a}, "[{note authentication is on in v3 only, and the keys of v2 are refused"},
		{access{guest: off, v3Auth: true, open: a}, "[{warning authentication is on in v3 only, and everybody may read and write the keys of v2"},
		{access{guest: on, open: a, locked: b}, "open to everybody at a but refused at b"},
	} {
		var f findings
		if f.checkAccess(nil, tt.access); len(f) > 1 || !strings.Contains(fmt.Sprint(f), tt.want) {
			t.Errorf("found %v, want %q", f, tt.want)
		}
	}
}
