package cluster_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// TestDeepKeys checks that writes, reads and watches refuse a key that is too deep.
func TestDeepKeys(t *testing.T) {
	n := clustertest.Start(t, clustertest.Options{}).Nodes[0]
	deepest := strings.Repeat("/d", store.MaxDepth)
	mustPut(t, n, deepest, "v")
	mustGet(t, n, cluster.Read{Key: store.ParseKey(deepest)})
	_, before := mustPosition(n)

	deeper := store.ParseKey(deepest + "/d")
	refused := func(what string, index uint64, err error) {
		t.Helper()
		var e *store.Error
		if !errors.As(err, &e) || e.Code != store.CodeInvalidField || !strings.Contains(e.Cause, "128") || e.Index == 0 || index != e.Index {
			t.Errorf("%s: %v", what, err)
		}
	}
	for _, cmd := range []store.Command{
		{Op: store.OpSet, Key: deeper},
		{Op: store.OpCreateInOrder, Key: store.ParseKey(deepest)},
		{Op: store.OpDelete, Key: deeper, Recursive: true},
		{Op: store.OpCompareAndSwap, Key: deeper, PrevIndex: 1},
	} {
		a, err := n.Do(t.Context(), cmd, 0)
		refused("a write", a.Index, err)
	}
	a, err := n.Get(t.Context(), cluster.Read{Key: deeper})
	refused("a read", a.Index, err)
	_, a, err = n.Watch(t.Context(), watch.Request{Key: deeper})
	refused("a watch", a.Index, err)
	if _, after := mustPosition(n); after != before {
		t.Errorf("what is refused has gone into the log, which went from %d to %d", before, after)
	}
}

// mustPosition returns the position of a member's first group.
func mustPosition(n *cluster.Node) (index, raftIndex uint64) {
	g := n.Status().Groups[0]
	return g.Index, g.RaftIndex
}

// TestUnreadableEntries puts invalid entries into the logs. All members skip them, before and after
// a restart.
func TestUnreadableEntries(t *testing.T) {
	c := clustertest.Start(t, clustertest.Options{Members: 3})
	good := store.Command{Op: store.OpSet, Key: store.ParseKey("/a"), Value: "v"}
	encoded := good.Encode()
	entries := [][]byte{
		{0xff},
		{1, 99},
		append([]byte{byte(len(encoded))}, encoded[:len(encoded)-1]...),
		append(append([]byte{byte(len(encoded))}, encoded...), 1, 0), // its valid first command must not be applied
	}
	// Propose on the leader, because it would refuse these entries from another member.
	skipped := func(n *cluster.Node) uint64 { return n.Status().Groups[0].Skipped }
	propose := func(group int, entry []byte, count func(*cluster.Node) uint64) {
		t.Helper()
		clustertest.Eventually(t, "an entry is skipped", func() bool {
			for _, n := range c.Nodes {
				before := count(n)
				if s := n.Status(); group < 0 && s.Meta.Leader != s.ID || group >= 0 && s.Groups[group].Leader != s.ID {
					continue
				}
				if err := n.ProposeRaw(group, entry); err == nil && count(n) > before {
					return true
				}
			}
			return false
		})
	}
	for _, entry := range entries {
		propose(0, entry, skipped)
	}
	for _, entry := range []string{"nothing", `{"op":"unheard of"}`, `{"op":7}`} {
		propose(-1, []byte(entry), (*cluster.Node).SkippedMeta)
	}
	mustPut(t, c.Nodes[0], "/b", "v")
	clustertest.SameHashes(t, c)
	for i, n := range c.Nodes {
		if got, want := skipped(n), skipped(c.Nodes[0]); got != want || got < uint64(len(entries)) {
			t.Errorf("member %d has skipped %d entries, another %d", i, got, want)
		}
		clustertest.Eventually(t, "the meta group has skipped its entries", func() bool { return n.SkippedMeta() >= 3 })
		if _, err := n.Get(t.Context(), cluster.Read{Key: store.ParseKey("/a")}); err == nil {
			t.Error("a part of an entry was done")
		}
	}
	for i := range c.Nodes {
		c.Stop(i)
	}
	c.Restart(0, 1, 2)
	mustPut(t, c.Nodes[0], "/c", "v")
	clustertest.SameHashes(t, c)
}
