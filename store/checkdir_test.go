package store_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store"
)

func checkDir(dir string, keys, index uint64) store.Command {
	return store.Command{Op: store.OpCheckDir, Key: store.ParseKey(dir), Keys: keys, PrevIndex: index}
}

// The results are part of the log format, so this table also pins the rule for contenders.
func TestCheckDir(t *testing.T) {
	t.Parallel()
	holder := "/app/lock/" + strings.Repeat("K", 26) + "-15s"
	expiring := func(key string) store.Command {
		return store.Command{Op: store.OpSet, Key: store.ParseKey(key), HasTTL: true, TTL: 15}
	}
	r := newReplica(t, t.TempDir(), store.Options{Groups: 1})
	defer r.remove()
	for name, tt := range map[string]struct {
		meanwhile []store.Command
		holds     bool
	}{
		"nothing":           {nil, true},
		"a neighbour":       {[]store.Command{opOn(store.OpSet, "/apple/k", "")}, true},
		"a lock":            {[]store.Command{expiring(holder), expiring("/app/lock/_cooldown")}, true},
		"added":             {[]store.Command{opOn(store.OpSet, "/app/x/y/z", "")}, false},
		"added and hidden":  {[]store.Command{opOn(store.OpSet, "/app/_x", "")}, false},
		"added with a TTL":  {[]store.Command{expiring("/app/session")}, false},
		"named like a lock": {[]store.Command{opOn(store.OpSet, holder, "")}, false},
		"changed":           {[]store.Command{opOn(store.OpSet, "/app/db/host", "2")}, false},
		"removed":           {[]store.Command{opOn(store.OpDelete, "/app/rate", "")}, false},
		"exchanged":         {[]store.Command{opOn(store.OpDelete, "/app/rate", ""), opOn(store.OpSet, "/app/x", "")}, false},
		"all removed":       {[]store.Command{opOn(store.OpDelete, "/app", "")}, false},
	} {
		r.apply(opOn(store.OpDelete, "/app", ""))
		read := r.apply(batchOf(opOn(store.OpSet, "/app/rate", "1"), opOn(store.OpSet, "/app/db/host", "1"))).Index
		for _, c := range tt.meanwhile {
			r.apply(c)
		}
		batch := batchOf(checkDir("/app", 2, read), checkDir("/missing", 0, 0), opOn(store.OpSet, "/done", name))
		decoded, err := store.Decode(batch.Encode())
		r.must(err)
		if got := r.apply(decoded); (got.Err == nil) != tt.holds || (got.Err != nil && got.Err.Code != store.CodeCompareFailed) {
			t.Errorf("%s: %v", name, got.Err)
		}
	}
}

func TestCheckDirOfALargeDirectory(t *testing.T) {
	t.Parallel()
	r := newReplica(t, t.TempDir(), store.Options{Groups: 1})
	defer r.remove()
	var keys, index uint64
	for {
		batch := batchOf(checkDir("/", keys, index))
		for i := range uint64(store.MaxBatchOps) {
			batch.Batch = append(batch.Batch, opOn(store.OpSet, fmt.Sprint("/app/", keys+i), ""))
		}
		decoded, err := store.Decode(batch.Encode())
		r.must(err)
		got := r.apply(decoded)
		if got.Err != nil {
			if got.Err.Code != store.CodeInvalidField || keys < 15_000 {
				t.Fatalf("with %d keys: %v", keys, got.Err)
			}
			break
		}
		keys, index = keys+store.MaxBatchOps, got.Index
		if keys > 20_000 {
			t.Fatal("the work of the check is not limited")
		}
	}
	r.apply(opOn(store.OpDelete, "/app", "")) // lazily
	if got := r.apply(batchOf(checkDir("/app", 0, 0))); got.Err != nil {
		t.Errorf("removed keys count: %v", got.Err)
	}
}
