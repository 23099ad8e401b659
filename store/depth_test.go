package store_test

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/store"
)

// TestDepth checks that every operation rejects a key that is too deep, except in the old command
// format.
func TestDepth(t *testing.T) {
	r := newReplica(t, t.TempDir(), oneGroup(never))
	defer func() { r.close() }()
	deep := strings.Repeat("/d", store.MaxDepth+1)
	old := set(deep, "v")
	old.Old = true
	for _, op := range []store.Op{
		store.OpSet, store.OpCreate, store.OpUpdate, store.OpDelete, store.OpCompareAndSwap, store.OpCompareAndDelete,
	} {
		if res := r.apply(store.Command{Op: op, Key: store.ParseKey(deep)}); res.Err == nil || res.Err.Code != store.CodeInvalidField {
			t.Errorf("operation %d: %v", op, res.Err)
		}
	}
	if res := r.apply(store.Command{Op: store.OpCreateInOrder, Key: store.ParseKey(deep).Parent()}); res.Err == nil || res.Err.Code != store.CodeInvalidField {
		t.Errorf("in order: %v", res.Err)
	}
	if res := r.apply(old); res.Err != nil || res.Event == nil {
		t.Errorf("from an old log: %v", res.Err)
	}
	r.reopen()
	if e, _, rejected := r.Get(store.ParseKey(deep), false); rejected != nil || e.Node.Value != "v" {
		t.Errorf("after a replay: %v", rejected)
	}
	if res := r.apply(store.Command{Op: store.OpDelete, Key: store.ParseKey("/d"), Recursive: true}); res.Err != nil {
		t.Errorf("what an old log has left cannot be removed: %v", res.Err)
	}
}

// TestFormatsShareAnEntry checks that each command of a log entry is applied by the rules of its own format.
func TestFormatsShareAnEntry(t *testing.T) {
	r := newReplica(t, t.TempDir(), oneGroup(never))
	defer r.close()
	current := set(strings.Repeat("/d", store.MaxDepth+1), "v")
	old := current
	old.Old = true

	entry := []store.Command{current, old, current, old}
	results, err := r.ApplyEntry(1, entry, nil)
	r.must(err)
	for i, cmd := range entry {
		if accepted := results[i].Err == nil; accepted != cmd.Old {
			t.Errorf("command %d, of the old format: %t: %v", i, cmd.Old, results[i].Err)
		}
	}
}

// TestMissingDeep reads and writes missing keys that are so long that quadratic work would take
// minutes.
func TestMissingDeep(t *testing.T) {
	r := newReplica(t, t.TempDir(), oneGroup(never))
	defer func() { r.close() }()
	r.apply(set("/a/f", "v"))
	deep := store.ParseKey(strings.Repeat("/a", 1<<18))
	for range 5 {
		if _, _, rejected := r.Get(deep, false); rejected == nil || rejected.Code != store.CodeKeyNotFound || rejected.Cause != "/a/a" {
			t.Fatalf("%.100v", rejected)
		}
	}
	deep = store.ParseKey("/a/f" + strings.Repeat("/a", 1<<18))
	if _, rejected := r.GetAt(deep, false, r.Frontier()); rejected == nil || rejected.Code != store.CodeNotDir || rejected.Cause != "/a/f" {
		t.Fatalf("%.100v", rejected)
	}
	old := store.Command{Old: true, Op: store.OpUpdate, Key: store.ParseKey(strings.Repeat("/a", 16_000))}
	if res := r.apply(old); res.Err == nil || res.Err.Cause != "/a/a" {
		t.Errorf("%.100v", res.Err)
	}
}
