package store

import (
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/changelist"
)

func TestRootListsTheDeletionOfSettingsInASkippedDirectory(t *testing.T) {
	isJob := func(path string) bool { return strings.Contains(path, "/jobs/") }
	open := func(dir string) *Store {
		lasting := &LastingOptions{Age: month, Skip: []string{"/services", "/queues"}, InLayout: isJob}
		s := openFor(t, Options{Dir: dir, History: 100, MemoryBytes: 32 << 20, Lasting: lasting})
		t.Cleanup(func() { mustClose(t, s) })
		return s
	}
	s := open("")
	set := func(key string) Command { return Command{Op: OpSet, Key: ParseKey(key), Value: "v"} }
	remove := func(key string) Command { return Command{Op: OpDelete, Key: ParseKey(key), Dir: true, Recursive: true} }
	var want []uint64
	for _, step := range []struct {
		command Command
		listed  bool
	}{
		{set("/app/a"), true},
		{set("/services/shop/deep/port"), false},
		{remove("/services/shop"), true},
		{set("/app/b"), true},
		{Command{Op: OpSet, Key: ParseKey("/services/web/1"), HasTTL: true}, false},
		{remove("/services/web"), false},
		{set("/queues/mail/jobs/1"), false},
		{remove("/queues/mail"), false},
		{set("/services/one"), false},
		{remove("/services/one"), false},
		{set("/services/cart/port"), false},
		{Command{Op: OpBatch, Batch: []Command{set("/app/c"), remove("/services/cart")}}, true},
		{set("/services/last/port"), false},
		{remove("/services"), true},
	} {
		if index := mustApply(t, s, step.command).Index; step.listed {
			want = slices.Insert(want, 0, index)
		}
	}
	for restarts := range 2 {
		for _, limit := range []int{1, 2, 100} {
			if got := listedIndexes(t, s, limit); !slices.Equal(got, want) {
				t.Errorf("in pages of %d, after %d restarts: got %v, want %v", limit, restarts, got, want)
			}
		}
		mustClose(t, s)
		s = open(s.opt.Dir)
	}
}

// listedIndexes follows all pages of the root's changes.
func listedIndexes(t *testing.T, s *Store, limit int) (indexes []uint64) {
	t.Helper()
	for q := (changelist.Query{Limit: limit}); ; {
		page, err := s.Changes(Key{}, q)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range page.Rows {
			indexes = append(indexes, row.Index)
		}
		if q.Before = page.Next; q.Before == 0 {
			return indexes
		}
	}
}
