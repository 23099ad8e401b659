package hashcheck

import (
	"encoding/json"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/membership"
)

// With another hash, the first member of a rolling upgrade would differ from the majority.
func TestUsersHashNeverChanges(t *testing.T) {
	var tables membership.AuthTables
	err := json.Unmarshal([]byte(`{
		"Tree": {"version": 2, "users": {"u": {"hash": "h", "roles": ["r"]}}, "roles": {"r": {"read": ["/*"], "write": []}}},
		"Flat": {"version": 3, "enabled": true, "users": {"u": {"hash": "i"}}, "roles": {"r": {"permissions": [{"key": "aw==", "read": true}]}}}}`), &tables)
	if err != nil {
		t.Fatal(err)
	}
	risen := membership.AuthTables{V2: tables.V2, V3: tables.V3.WithUnified(true)}
	if before, after := new(usersHash).of(tables), new(usersHash).of(risen); before != after {
		t.Errorf("the rise of the cluster's version turns %#x into %#x", before, after)
	}
	if got, want := new(usersHash).of(tables), (state{5, 0xbefb0d4ae3ecc6ed}); got != want {
		t.Errorf("%#x, want %#x", got, want)
	}
}
