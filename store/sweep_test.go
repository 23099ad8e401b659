package store

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// TestRemovalIsOneStep checks that removing a directory costs the same whether
// there are three thousand nodes in it or six thousand.
func TestRemovalIsOneStep(t *testing.T) {
	for _, nodes := range []int{3000, 6000} {
		s := openFor(t, Options{Dir: t.TempDir(), FlushInterval: time.Hour})
		for i := range nodes {
			mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/d/", i)), Value: "v"})
		}
		s.applyMu.Lock() // keeps the sweeper out
		tx := s.begin(0)
		r, _ := tx.get(ParseKey("/d"))
		tx.remove(ActionDelete, ParseKey("/d"), r)
		if len(tx.staged) != 2 { // the directory, and its event
			t.Errorf("%d versions are made to remove %d nodes", len(tx.staged), nodes)
		}
		s.applyMu.Unlock()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOldRemoval checks that a command of the old format writes every tombstone at once. The
// running hash depends on that.
func TestOldRemoval(t *testing.T) {
	s := openFor(t, Options{Dir: t.TempDir(), FlushInterval: time.Hour})
	defer s.Close()
	const nodes = 3000
	for i := range nodes {
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/d/", i)), Value: "v"})
	}
	mustApply(t, s, Command{Old: true, Op: OpDelete, Key: ParseKey("/d"), Recursive: true})
	v, err := s.currentView()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Release()
	h := v.head
	if h.removals != nil {
		t.Error("it has left nodes to be swept")
	}
	if _, found, err := v.Get([]byte(treekey.Node("/d/7")), h.Frontier); found || err != nil {
		t.Errorf("a node is still stored: %v", err)
	}
}

// TestSweepKeepsRewrittenKeys writes keys after the sweeper has found them and before it deletes
// them. The new versions are once in the memtable, and once only on disk.
func TestSweepKeepsRewrittenKeys(t *testing.T) {
	large := strings.Repeat("x", 200<<10) // too large for the node cache
	for _, flushed := range []bool{false, true} {
		s, err := newStore(Options{Dir: t.TempDir(), Groups: 1, FlushInterval: time.Hour})
		if err == nil {
			err = s.base.Open() // without the sweeper, so that the test can take its steps
		}
		if err != nil {
			t.Fatal(err)
		}
		for i := range 2000 {
			mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/d/", i)), Value: "old"})
		}
		mustApply(t, s, Command{Op: OpDelete, Key: ParseKey("/d"), Recursive: true})
		m, _ := s.engine.Head().removals.unswept()
		s.applyMu.Lock() // the search must not need this lock
		found, err := s.findMasked(m)
		s.applyMu.Unlock()
		if err != nil || len(found.keys) == 0 || found.keys[0] != treekey.Node("/d/0") {
			t.Fatalf("found %d keys: %v", len(found.keys), err)
		}
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/d/0"), Value: large})
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/d/1"), Value: large})
		mustApply(t, s, Command{Op: OpDelete, Key: ParseKey("/d/1")})
		if flushed {
			if err := s.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		s.deleteMasked(m, found)
		s.base.Go(s.runSweeper)
		poll.Until(t, "the removed nodes are swept", s.Swept)
		if e, _, rejected := s.Get(ParseKey("/d"), true); rejected != nil || len(e.Node.Nodes) != 1 || e.Node.Nodes[0].Value != large {
			t.Errorf("flushed %v: /d does not hold exactly the rewritten key: %v", flushed, rejected)
		}
		mustClose(t, s)
	}
}
