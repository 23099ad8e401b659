package v2auth

import (
	"reflect"
	"slices"
	"testing"
)

// The text is in snapshots and backups.
func TestStoredForm(t *testing.T) {
	const text = `{"version":3,"enabled":true,"users":{"root":{"hash":"h","roles":["root"]}},"roles":{"r":{"read":[],"write":null}}}`
	table := &Table{Version: 3, Enabled: true, Users: map[string]User{Root: {"h", list(Root)}}, Roles: map[string]Permissions{"r": {Read: list()}}}
	if got := table.Encode(); got != text {
		t.Errorf("encoded as %s", got)
	}
	if got, err := Decode(text); err != nil || !reflect.DeepEqual(got, table) {
		t.Errorf("decoded as %+v, %v", got, err)
	}
	if got, err := Decode(new(Table).Encode()); got != nil || err != nil {
		t.Errorf("a table that was never changed comes back as %+v, %v", got, err)
	}
	for _, bad := range []string{text[:len(text)-1], `{"version":1,"tokens":{}}`, `{"roles":{"r":{"ranges":[]}}}`} {
		if _, err := Decode(bad); err == nil {
			t.Errorf("%s was decoded", bad)
		}
	}
}

func TestRootRoleAlwaysExists(t *testing.T) {
	if p, err := new(Table).Role(Root); err != nil || !reflect.DeepEqual(p, Everything()) {
		t.Errorf("%+v, %v", p, err)
	}
	table := &Table{Roles: map[string]Permissions{"z": {}, "a": {}}}
	if got := table.RoleNames(); !slices.Equal(got, list("a", Root, "z")) {
		t.Errorf("roles %v", got)
	}
}
