package v2groups

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/store"
)

type lowDisk int

func (lowDisk) Low() bool          { return true }
func (d lowDisk) PercentFree() int { return int(d) }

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

	for want, commands := range map[[3]bool][]cmd{ // at 90, 40 and 30 percent
		{true, true, true}: {finish, batch(op(store.OpCheck, "/plain", ""), outdated)},
		{true, true, false}: {
			refresh(op(store.OpUpdate, "/lease", "")), leased(set("/lease", "again")), set("/t/_subscribers/s/position", "7"),
			batch(leased(create("/q/_requests/r", "")), leased(create("/q/claims/1", "me")), set("/q/tries/1", "1")),
			batch(outdated, create("/q/jobs/2", "job")),
		},
		{true, false, false}: {batch(finish, create("/q/failed/1", large)), refresh(set("/q/jobs/1", ""))},
		{false, false, false}: {
			set("/plain", ""), leased(set("/plain", "")), leased(set("/new", "")), leased(set("/lease", large)), refresh(create("/new", "x")),
			create("/q/claims/1", large), create("/insurance/claims/1", ""), create("/q/jobs/2", ""), op(store.OpCreateInOrder, "/q/jobs", ""),
			batch(finish, set("/new", "")), batch(finish, create("/q/failed/1", large), create("/q/failed/2", large)),
		},
	} {
		for i, c := range commands {
			g := &Group{Store: st}
			if got := [3]bool{g.fitsDisk(lowDisk(90), &c), g.fitsDisk(lowDisk(40), &c), g.fitsDisk(lowDisk(30), &c)}; got != want {
				t.Errorf("command %d: got %v, want %v", i, got, want)
			}
		}
	}
}
