package v2groups

import (
	"testing"

	"github.com/witan-kv/witan/store"
)

func TestOnlyDeletesPassOnAFullDisk(t *testing.T) {
	batch := func(ops ...store.Op) store.Command {
		c := store.Command{Op: store.OpBatch}
		for _, op := range ops {
			c.Batch = append(c.Batch, store.Command{Op: op})
		}
		return c
	}
	for name, tc := range map[string]struct {
		cmd  store.Command
		want bool
	}{
		"delete":             {store.Command{Op: store.OpDelete, Recursive: true}, true},
		"compare-and-delete": {store.Command{Op: store.OpCompareAndDelete}, true},
		"checked deletes":    {batch(store.OpCheck, store.OpDelete, store.OpCompareAndDelete), true},
		"a set among them":   {batch(store.OpDelete, store.OpSet), false},
		"set":                {store.Command{Op: store.OpSet}, false},
	} {
		if got := onlyDeletes(&tc.cmd); got != tc.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
