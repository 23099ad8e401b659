package store_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// fill makes a directory with many nodes at several depths, some of which expire.
func fill(r *replica, dir string, nodes int) {
	for i := range nodes {
		c := set(fmt.Sprintf("%s/%d/k%d", dir, i%13, i), "old")
		if i%5 == 0 {
			c.HasTTL, c.TTL = true, 1000
		}
		r.apply(c)
	}
}

// awaitSwept waits until nothing is left of removed directories.
func awaitSwept(t *testing.T, r *replica) {
	t.Helper()
	poll.Until(t, "the removed nodes are swept", r.Swept)
}

// savedNodes takes a backup and returns its number of nodes.
func savedNodes(t *testing.T, s *store.Store) int {
	t.Helper()
	b, err := store.NewBackup([]*store.Store{s}, backup.Info{ClusterID: 1, Index: s.Frontier(), Groups: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	var file bytes.Buffer
	if err := b.WriteTo(&file, nil); err != nil {
		t.Fatal(err)
	}
	_, nodes, _, err := readBackup(file.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return len(nodes)
}

// TestBigRemoval removes a directory lazily, creates it again at once, and checks all kinds of
// reads during and after the sweep.
func TestBigRemoval(t *testing.T) {
	const nodes = 5000
	r := newReplica(t, t.TempDir(), oneGroup(5*time.Millisecond))
	defer func() { r.close() }()
	fill(r, "/d", nodes)
	r.apply(set("/dx", "a neighbour"))
	before := r.Frontier()
	res := r.apply(store.Command{Op: store.OpDelete, Key: store.ParseKey("/d"), Recursive: true})
	if res.Event == nil || res.Index != before+1 || !res.Event.Removed(store.ParseKey("/d/1/k1")) || res.Event.Removed(store.ParseKey("/d/1/k2")) {
		t.Fatalf("one event that says what it removed was expected: %+v", res)
	}
	r.apply(set("/d/1/k1", "new"))
	r.apply(set("/d/1/k1/", "newer"))
	check := func(when string) {
		t.Helper()
		e, _, rejected := r.Get(store.Key{}, true)
		if rejected != nil {
			t.Fatal(rejected)
		}
		var b strings.Builder
		writeTree(&b, e.Node)
		if got := b.String(); strings.Count(got, "\n") != 4 || !strings.Contains(got, "newer") || !strings.Contains(got, "/dx") {
			t.Fatalf("%s there are\n%.1000s", when, got)
		}
		if n := savedNodes(t, r.Store); n != 4 {
			t.Fatalf("%s a backup has %d nodes", when, n)
		}
		if _, _, rejected := r.Get(store.ParseKey("/d/2/k2"), false); rejected == nil || rejected.Cause != "/d/2" {
			t.Fatalf("%s: %v", when, rejected)
		}
		e, rejected = r.GetAt(store.ParseKey("/d"), true, before)
		if rejected != nil || len(e.Node.Nodes) != 13 {
			t.Fatalf("%s the tree of before is %v", when, rejected)
		}
		if e, rejected = r.GetAt(store.ParseKey("/d/1"), true, before+2); rejected != nil || len(e.Node.Nodes) != 1 {
			t.Fatalf("%s the tree in between is %v", when, rejected)
		}
	}
	check("at once")
	r.crash()
	check("after a crash")
	r.move()
	check("after a snapshot")
	awaitSwept(t, r)
	check("when all is swept")
	if _, timed := r.Clock(); timed != 0 {
		t.Errorf("%d nodes have a TTL", timed)
	}
	r.reopen()
	check("at the end")
	if res := r.apply(store.Command{Op: store.OpDelete, Key: store.ParseKey("/d/1/k1")}); res.Err != nil {
		t.Error(res.Err)
	}
	if res := r.apply(store.Command{Op: store.OpDelete, Key: store.ParseKey("/d/1"), Dir: true}); res.Err != nil {
		t.Errorf("an empty directory: %v", res.Err)
	}
	r.close()
	report, err := store.Verify(r.opt)
	if err != nil || report.Nodes != 2 {
		t.Errorf("verify found %d nodes: %v", report.Nodes, err)
	}
	r.open()
}

// TestExpiryOrder writes keys at random moments between steps of the group clock and
// checks that they expire in the order of the times that clients were shown.
func TestExpiryOrder(t *testing.T) {
	fewChecks(t, "10")
	root := t.TempDir()
	const step = 100 * time.Millisecond
	rapid.Check(t, func(rt *rapid.T) {
		r := newReplica(rt, root, oneGroup(never))
		defer r.remove()
		start := rapid.Int64Range(1e18, 2e18).Draw(rt, "start")
		wall := time.Duration(0)
		var expired []*store.Event
		pass := func(until time.Duration) {
			for wall < until {
				now, _ := r.Clock()
				wall += step
				expired = append(expired, r.apply(store.Command{Op: store.OpAdvance, Clock: now, Step: int64(step)}).Expired...)
			}
		}
		names := rapid.Permutation(strings.Split("abcdefghijklmnop", "")).Draw(rt, "names")
		at := time.Duration(rapid.IntRange(30, 70).Draw(rt, "first")) * time.Millisecond
		for _, name := range names {
			pass(at.Truncate(step))
			c := set("/"+name, "v")
			c.HasTTL, c.TTL = true, rapid.Int64Range(1, 3).Draw(rt, "ttl")
			c.Expiration = start + int64(at) + c.TTL*1e9
			r.apply(c)
			at += time.Duration(rapid.IntRange(0, 400).Draw(rt, "pause")) * time.Millisecond
		}
		pass(at + 5*time.Second)
		if len(expired) != len(names) {
			rt.Fatalf("%d of %d keys have expired", len(expired), len(names))
		}
		if !slices.IsSortedFunc(expired, func(a, b *store.Event) int { return int(a.Prev.Expiration - b.Prev.Expiration) }) {
			for _, e := range expired {
				rt.Logf("%s %v", e.Node.Key, time.Duration(e.Prev.Expiration-start))
			}
			rt.Fatal("that is not the order that was shown")
		}
	})
}
