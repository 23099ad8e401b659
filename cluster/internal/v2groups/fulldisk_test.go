package v2groups

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/store"
)

type lowDisk struct{ nearReserve bool }

func (lowDisk) Low() bool           { return true }
func (d lowDisk) NearReserve() bool { return d.nearReserve }

func TestWritesOnAFullDisk(t *testing.T) {
	st, err := store.Open(store.Options{Dir: t.TempDir(), Groups: 1, FirstIndex: 3, History: 100, MemoryBytes: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	type cmd = store.Command
	op := func(op store.Op, key, value string) cmd { return cmd{Op: op, Key: store.ParseKey(key), Value: value} }
	set := func(key, value string) cmd { return op(store.OpSet, key, value) }
	create := func(key, value string) cmd { return op(store.OpCreate, key, value) }
	leased := func(c cmd) cmd { c.HasTTL, c.TTL = true, 9; return c }
	refresh := func(c cmd) cmd { c.Refresh = true; return leased(c) }
	batch := func(ops ...cmd) cmd { return cmd{Op: store.OpBatch, Batch: ops} }
	large, finish := strings.Repeat("x", maxRenewalBytes+1), op(store.OpDelete, "/q/jobs/1", "")
	outdated := cmd{Op: store.OpCompareAndDelete, Key: store.ParseKey("/q/delayed/2"), PrevIndex: 4}
	st.Apply(1, new(batch(set("/q/jobs/1", large), set("/plain", ""), leased(set("/lease", "")), set("/t/_subscribers/s/position", ""))))

	for want, commands := range map[[2]bool][]cmd{ // on a low disk, and near the reserve
		{true, true}: {finish, batch(op(store.OpCheck, "/plain", ""), outdated)},
		{true, false}: {
			refresh(op(store.OpUpdate, "/lease", "")), leased(set("/lease", "again")), set("/t/_subscribers/s/position", "7"),
			batch(leased(create("/q/_requests/r", "")), leased(create("/q/claims/1", "me")), set("/q/tries/1", "1")),
			batch(finish, create("/q/failed/1", large)), batch(outdated, create("/q/jobs/2", "job")),
		},
		{false, false}: {
			set("/plain", ""), leased(set("/plain", "")), leased(set("/new", "")), leased(set("/lease", large)), refresh(create("/new", "x")),
			create("/q/claims/1", large), create("/insurance/claims/1", ""), create("/q/jobs/2", ""), op(store.OpCreateInOrder, "/q/jobs", ""),
			batch(finish, set("/new", "")), batch(finish, create("/q/failed/1", large), create("/q/failed/2", large)),
		},
	} {
		for i, c := range commands {
			g := &Group{Store: st}
			if got := [2]bool{g.fitsDisk(lowDisk{}, &c), g.fitsDisk(lowDisk{true}, &c)}; got != want {
				t.Errorf("command %d: got %v, want %v", i, got, want)
			}
		}
	}
}
