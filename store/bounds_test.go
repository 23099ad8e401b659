package store

import (
	"fmt"
	"testing"
	"time"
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
		st := s.begin(0)
		r, _ := st.get(ParseKey("/d"))
		st.remove(ActionDelete, ParseKey("/d"), r)
		if len(st.staged) != 2 { // the directory, and its event
			t.Errorf("%d versions are made to remove %d nodes", len(st.staged), nodes)
		}
		s.applyMu.Unlock()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOldRemoval checks that an old command empties every place, as it did: the
// running hash is made of that.
func TestOldRemoval(t *testing.T) {
	s := openFor(t, Options{Dir: t.TempDir(), FlushInterval: time.Hour})
	defer s.Close()
	const nodes = 3000
	for i := range nodes {
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/d/", i)), Value: "v"})
	}
	mustApply(t, s, Command{Old: true, Op: OpDelete, Key: ParseKey("/d"), Recursive: true})
	h := s.kv.current()
	if h.removals != nil {
		t.Error("it has left nodes to be swept")
	}
	if _, _, found, err := (&view{kv: &s.kv, db: s.kv.db, head: h}).getStored([]byte(nodePlace(ParseKey("/d/7"))), h.frontier); found || err != nil {
		t.Errorf("a node is still stored: %v", err)
	}
}

// TestSweptPlaceIsWrittenAgain writes to places between the moment in which the sweeper finds them and
// the one in which it empties them, with what was written still in memory, and on the disk only.
func TestSweptPlaceIsWrittenAgain(t *testing.T) {
	for _, flushed := range []bool{false, true} {
		s := openFor(t, Options{})
		for i := range 2000 {
			mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/d/", i)), Value: "old"})
		}
		busy := s.commit.full/8 + 1
		s.commit.pending.Add(busy) // keeps the sweeper out
		mustApply(t, s, Command{Op: OpDelete, Key: ParseKey("/d"), Recursive: true})
		s.commit.committing.Lock()
		m, _ := s.kv.current().removals.unswept()
		s.applyMu.Lock() // the search does not need it: nobody waits for that
		found, err := s.findHidden(m)
		s.applyMu.Unlock()
		if err != nil || len(found.places) == 0 || found.places[0] != nodePlace(ParseKey("/d/0")) {
			t.Fatalf("found %d places: %v", len(found.places), err)
		}
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/d/0"), Value: "new"})
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/d/1"), Value: "new"})
		mustApply(t, s, Command{Op: OpDelete, Key: ParseKey("/d/1")})
		s.commit.committing.Unlock()
		if flushed {
			if err := s.Flush(); err != nil {
				t.Fatal(err)
			}
			s.kv.mu.Lock()
			s.kv.cache = newNodeCache(0) // as if many other places had come since
			s.kv.mu.Unlock()
		}
		s.deleteHidden(m, found)
		s.commit.pending.Add(-busy)
		waitFor(t, s.Swept)
		if e, _, refused := s.Get(ParseKey("/d"), true); refused != nil || len(e.Node.Nodes) != 1 || e.Node.Nodes[0].Value != "new" {
			t.Errorf("flushed %v: what is new is not what there is: %v", flushed, refused)
		}
		mustClose(t, s)
	}
}
