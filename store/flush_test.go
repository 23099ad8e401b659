package store

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/witan-kv/witan/store/internal/treekey"
)

// TestTornFlush cuts the power between the versions and their checkpoint. The versions must stay
// invisible, and replaying the log must give the same hash.
func TestTornFlush(t *testing.T) {
	dir := t.TempDir()
	s := openFor(t, Options{Dir: dir})
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/a/b"), Value: "1"})
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	torn := []Command{
		{Op: OpSet, Key: ParseKey("/a/b"), Value: "2"},
		{Op: OpSet, Key: ParseKey("/new/x"), Value: "3", HasTTL: true, TTL: 1},
		{Op: OpDelete, Key: ParseKey("/a"), Recursive: true},
	}
	for _, c := range torn {
		mustApply(t, s, c)
	}
	_, _, hash := s.Digest()
	if err := s.Tear(func() bool { return true }); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err == nil {
		t.Fatal("Close did not report the failure")
	}

	s = openFor(t, Options{Dir: dir})
	defer s.Close()
	if s.Applied() != 1 || s.Frontier() != 4 {
		t.Fatalf("applied %d, frontier %d", s.Applied(), s.Frontier())
	}
	e, _, rejected := s.Get(Key{}, true)
	if rejected != nil || len(e.Node.Nodes) != 1 || e.Node.Nodes[0].Nodes[0].Value != "1" {
		t.Fatalf("torn versions are visible: %v %v", e, rejected)
	}
	if events, err := s.Events(0, math.MaxUint64, 10); err != nil || len(events) != 1 {
		t.Fatalf("torn events in the history: %v %v", events, err)
	}
	for _, c := range torn {
		mustApply(t, s, c)
	}
	if _, _, h := s.Digest(); h != hash {
		t.Error("replay gives another hash")
	}
}

// TestFlushFails closes Badger under the flusher.
func TestFlushFails(t *testing.T) {
	s := openFor(t, Options{})
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/a"), Value: "v"})
	if err := s.engine.DB().Guard.Badger.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Flush(); err == nil || errors.Is(err, ErrClosed) {
		t.Errorf("flush: %v", err)
	}
	select {
	case <-s.Failed():
	default:
		t.Error("Failed is not closed")
	}
	if r := s.Apply(9, &Command{Op: OpTick}); r.Failure == nil || !errors.Is(r.Failure, s.Err()) {
		t.Errorf("apply: %v", r.Failure)
	}
	if e, _, rejected := s.Get(ParseKey("/a"), false); rejected != nil || e.Node.Value != "v" {
		t.Errorf("an unflushed key is unreadable: %v", rejected)
	}
	if s.Applied() != 0 {
		t.Errorf("applied %d", s.Applied())
	}
	if err := s.Close(); err == nil {
		t.Error("Close did not report the failure")
	}
}

// TestHistoryLeavesTheDisk checks that old events and versions are deleted in
// time, and that what is kept stays exact, compactions included.
func TestHistoryLeavesTheDisk(t *testing.T) {
	const history, events = 100, 5000
	const slack = 1500 // events are deleted in bulk, and only in whole segments
	o := Options{Dir: t.TempDir(), History: history}
	s := openFor(t, o)
	defer func() { s.Close() }()
	var all []*Event
	for i := range events {
		op := OpSet
		if i%10 == 9 {
			op = OpDelete
		}
		r := mustApply(t, s, Command{Op: op, Key: ParseKey(fmt.Sprintf("/d/k%d", i%10/2)), Value: fmt.Sprint(i)})
		all = append(all, r.Event)
		if i%50 == 0 {
			s.engine.Flush()
		}
		if i%1000 == 500 || i == events-2 { // closing turns Badger's memtable into a table
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = openFor(t, o)
		}
	}
	s.engine.Flush()
	if err := s.engine.DB().Guard.Badger.Flatten(1); err != nil {
		t.Fatal(err)
	}
	if left := len(eventsOnDisk(t, s)); left < history || left > history+slack {
		t.Errorf("%d events are on the disk, %d should be kept", left, history)
	}
	if left := countVersions(s, treekey.SpaceNode); left > history+2000 {
		t.Errorf("%d versions of 5 nodes are on the disk", left)
	}
	oldest := s.engine.Head().Oldest
	kept, err := s.Events(oldest, s.Frontier(), events)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(all[events-history:], kept, cmp.AllowUnexported(Key{}), cmpopts.IgnoreUnexported(Event{})); diff != "" {
		t.Error(diff)
	}
	for i, e := range kept {
		was, rejected := s.GetAt(e.Node.Key, false, oldest+uint64(i)-1)
		if e.Prev == nil && rejected == nil || e.Prev != nil && (rejected != nil || was.Node.Value != e.Prev.Value) {
			t.Errorf("before event %d: %v %v", e.Index, was, rejected)
		}
	}
}

// countVersions counts Badger's entries in one key space, including tombstones.
func countVersions(s *Store, space byte) (n int) {
	txn := s.engine.DB().Guard.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{space}, AllVersions: true})
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		n++
	}
	return n
}
