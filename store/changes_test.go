package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/changelist"
)

func allChanges(t *testing.T, s *Store, k Key, q changelist.Query) (rows []changelist.Row, since uint64) {
	t.Helper()
	for {
		page, err := s.Changes(k, q)
		if err != nil || len(page.Rows) > q.Limit {
			t.Fatalf("%d rows, %v", len(page.Rows), err)
		}
		if rows, q.Before = append(rows, page.Rows...), page.Next; page.Next == 0 {
			return rows, page.Since
		}
	}
}

func wantGaps(t *testing.T, s *Store, dir string, index uint64, want string) {
	t.Helper()
	if _, gaps, rejected := treeAt(s, ParseKey(dir), index); rejected != nil || fmt.Sprint(gaps) != want {
		t.Errorf("%s at %d: got the gaps %v, %v, want %s", dir, index, gaps, rejected, want)
	}
}

func TestStatusAndLocksNeitherBuryNorLoseAnEdit(t *testing.T) {
	s := openLasting(t, "", &LastingOptions{Age: month})
	setAll(t, s, "/app/status", "starting")
	good := setAll(t, s, "/app/db", "good", "typo")
	for i := range 1200 {
		setAll(t, s, "/app/status", fmt.Sprint(i))
		setAll(t, s, "/app/db", "typo")
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/app/lock-", i)), HasTTL: true})
	}
	for range 2 {
		page, err := s.Changes(ParseKey("/app"), changelist.Query{Limit: 10})
		if err != nil || page.Rows[changelist.BusyRows].Index != good+1 || page.Since != 0 || !slices.Equal(page.Busy, []string{"/app/status"}) {
			t.Errorf("got %+v, %v", page, err)
		}
		if rows, since := allChanges(t, s, ParseKey("/app/status"), changelist.Query{Limit: 100}); len(rows) < 750 || since == 0 || s.EvictedVersions() > 0 {
			t.Errorf("the status has %d rows since %d, and %d edits are evicted", len(rows), since, s.EvictedVersions())
		}
		wantPast(t, s, "/app/db", good, "good")
		wantPast(t, s, "/app/db", good+2000, "typo")
		wantGaps(t, s, "/app", good, "[{/app expiring} {/app/status unkept}]")
		mustClose(t, s)
		s = openLasting(t, s.opt.Dir, s.opt.Lasting)
	}
}

func TestEvictionTakesTheOldestEdits(t *testing.T) {
	for _, keys := range []int{1, 7, 140, 420} {
		s := openLasting(t, "", &LastingOptions{Age: month, Bytes: 1 << 20})
		key := func(i int) string { return fmt.Sprintf("/app/%d/file", i%keys) }
		var indexes []uint64
		for i := range keys + 420 {
			indexes = append(indexes, setAll(t, s, key(i), fmt.Sprint(i, strings.Repeat("x", 4000))))
		}
		var known []bool
		for i, index := range indexes[:420] {
			_, _, rejected := treeAt(s, ParseKey(key(i)), index)
			known = append(known, rejected == nil)
		}
		if first := slices.Index(known, true); first < 1 || first > 300 || slices.Contains(known[first:], false) || s.EvictedVersions() != uint64(first) {
			t.Errorf("%d keys: %d evicted, and known are %v", keys, s.EvictedVersions(), known)
		}
	}
}

func TestKeysOutlastTheTTLOfTheirDirectory(t *testing.T) {
	s := openLasting(t, "", &LastingOptions{Age: month})
	good := setAll(t, s, "/app/db", "good")
	mustApply(t, s, Command{Op: OpUpdate, Key: ParseKey("/app"), HasTTL: true})
	for range 3 {
		mustApply(t, s, Command{Op: OpAdvance, Clock: s.engine.Head().clock, Step: int64(Tick)})
	}
	now := setAll(t, s, "/other", "a", "b")
	wantPast(t, s, "/app/db", good, "good")
	wantGaps(t, s, "/app", good, "[]")
	if _, _, rejected := treeAt(s, ParseKey("/app"), now); rejected == nil {
		t.Error("the directory has not expired")
	}
}

func TestChangesWithoutDetailsOrVersions(t *testing.T) {
	for _, o := range []Options{
		{History: 1, Lasting: &LastingOptions{Age: month, Details: func() bool { return false }}},
		{Lasting: &LastingOptions{}},
	} {
		o.MemoryBytes = 32 << 20
		s := openFor(t, o)
		for _, value := range strings.Split("122222222223", "") {
			set := func(key string) Command { return Command{Op: OpSet, Key: ParseKey(key), Value: value} }
			mustApply(t, s, Command{Op: OpBatch, Time: 1, Batch: []Command{set("/app/a"), set("/app/b"), set("/other")}})
			s.engine.Flush()
		}
		mustClose(t, s)
		s = openFor(t, s.opt)
		rows, _ := allChanges(t, s, ParseKey("/app"), changelist.Query{Limit: 2})
		var got []uint64
		for _, r := range rows {
			got = append(got, r.First, r.Index)
		}
		if mustClose(t, s); !slices.Equal(got, []uint64{37, 39, 7, 9, 4, 6}) {
			t.Errorf("with a history of %d, the rows span %v", o.History, got)
		}
	}
}

func TestGapOfADirectoryWithoutDetailsIsALoss(t *testing.T) {
	s := openLasting(t, "", &LastingOptions{Age: month, Details: func() bool { return false }})
	then := setAll(t, s, "/app/k", "a")
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/app/lock"), HasTTL: true})
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/app/dir"), Dir: true})
	s.keeper.log.LoseBelow("/app/dir", s.Frontier(), changelist.Lost)
	mustClose(t, s)
	wantGaps(t, openLasting(t, s.opt.Dir, s.opt.Lasting), "/app", then, "[{/app/dir lost} {/app/lock unkept}]")
}

func TestOnlyItsOwnGapsMakeAChangeIncomplete(t *testing.T) {
	s := openLasting(t, "", &LastingOptions{Age: month, Skip: []string{"/services"}})
	set := func(key string) Command { return Command{Op: OpSet, Key: ParseKey(key), Value: "new"} }
	remove := func(key string) Command { return Command{Op: OpDelete, Key: ParseKey(key), Dir: true, Recursive: true} }
	batch := func(ops ...Command) uint64 { return mustApply(t, s, Command{Op: OpBatch, Batch: ops}).Index }
	batch(set("/whole/k"), set("/evicted/k"), set("/services/k"))
	cases := map[string]struct {
		index      uint64
		incomplete [2]bool // before and after a restart
	}{
		"a batch":            {batch(set("/a"), set("/b")), [2]bool{}},
		"an equal value":     {batch(set("/a"), set("/c")), [2]bool{}},
		"a deletion":         {batch(remove("/whole")), [2]bool{}},
		"a key with a TTL":   {batch(set("/d"), Command{Op: OpSet, Key: ParseKey("/brief"), HasTTL: true}), [2]bool{false, true}},
		"a partial deletion": {batch(remove("/evicted")), [2]bool{true, true}},
		"a move":             {batch(set("/e"), remove("/services/k")), [2]bool{true, true}},
	}
	s.keeper.log.LoseBelow("/evicted/sub", s.Frontier(), changelist.Lost)
	setAll(t, s, "/services/other", "1", "2", "3")
	for restarts := range 2 {
		for name, c := range cases {
			page, err := s.Changes(Key{}, changelist.Query{Index: c.index, Limit: 1})
			if err != nil || len(page.Rows) != 1 || page.Rows[0].Incomplete != c.incomplete[restarts] || page.Busy != nil {
				t.Errorf("%s, after %d restarts: %+v, %v", name, restarts, page, err)
			}
		}
		mustClose(t, s)
		s = openLasting(t, s.opt.Dir, s.opt.Lasting)
	}
}
