package store_test

import (
	"fmt"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/store"
)

// TestSelectReportsProgress reads a queue whose first 10,000 items are deleted.
// Each reader stops at its first entry, and the next one starts there.
func TestSelectReportsProgress(t *testing.T) {
	t.Parallel()
	s, err := store.Open(store.Options{Dir: t.TempDir(), Groups: 1, History: 100_000, CacheBytes: 1, Logger: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	queue := store.ParseKey("/queue")
	s.Apply(1, &store.Command{Op: store.OpSet, Key: queue.Child("last")})
	for i := range uint64(10_000) {
		s.Apply(2*i+2, &store.Command{Op: store.OpSet, Key: queue.Child(fmt.Sprint(i))})
		s.Apply(2*i+3, &store.Command{Op: store.OpDelete, Key: queue.Child(fmt.Sprint(i))})
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	first := func(after store.Key) store.Entry {
		read, rejected := s.Read(queue, false)
		if rejected != nil {
			t.Fatal(rejected)
		}
		defer read.Tree.Close()
		if _, err := read.Tree.Select(store.Selection{After: after, Progress: true}); err != nil {
			t.Fatal(err)
		}
		e, err := read.Tree.Next()
		if e == nil {
			t.Fatalf("nothing after %s: %v", after, err)
		}
		return *e
	}
	e, skipped := first(store.Key{}), 0
	for ; e.Skipped && skipped < 100; skipped++ {
		e = first(e.Node.Key)
	}
	if skipped != 2 || e.Node.Key.Name() != "last" {
		t.Errorf("got %s after %d reports, want the last item after 2", e.Node.Key, skipped)
	}
}
