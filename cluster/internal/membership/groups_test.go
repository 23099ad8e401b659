package membership

import (
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/groupid"
)

func TestAddGroup(t *testing.T) {
	m, addGroup := founded(t, 2, 1), command{Op: opAddGroup, Kind: "flat"}
	expect := func(when string, cmd command, want status, groups int) {
		t.Helper()
		if res := do(t, m, cmd); res.status != want || len(m.table.Added) != groups {
			t.Fatalf("%s: status %d, groups %+v", when, res.status, m.table.Added)
		}
	}
	expect("at version 1", addGroup, versionTooLow, 0)
	do(t, m, raise(map[uint64]uint64{1: 1, 2: 1}))
	expect("a kind of a later version", command{Op: opAddGroup, Kind: "later", Version: 3}, versionTooLow, 0)
	do(t, m, add(3, false))
	expect("while a member is added", addGroup, changePending, 0)
	settle(t, m)
	expect("afterwards", addGroup, done, 1)
	expect("sent twice", addGroup, done, 1)

	g := m.table.Added[0]
	if !slices.Equal(g.Founders, []uint64{1, 2}) || !slices.Equal(g.Replicas, []uint64{1, 2, 3}) || g.Shard != 66 {
		t.Errorf("a member that has never started must begin as a learner: %+v", g)
	}
	before := m.Table()
	do(t, m, remove(3, false))
	if got := m.table.describeChange(); !strings.HasSuffix(got, "[meta 0 flat]") || len(m.Replicas(g.Entry)) != 2 {
		t.Errorf("%s; replicas %d", got, m.Replicas(g.Entry))
	}
	if len(before.replicasOf(g.Entry)) != 3 {
		t.Error("a copy of the table has changed")
	}
}

func TestUnknownKindDoesNotEnterTheLog(t *testing.T) {
	check := func(kind groupid.Kind) error {
		return CheckCommand([]byte(`{"format":2,"op":"addGroup","kind":"` + kind + `"}`))
	}
	if known, unknown := check("flat"), check("other"); known != nil || unknown == nil {
		t.Errorf("known: %v; unknown: %v", known, unknown)
	}
}
