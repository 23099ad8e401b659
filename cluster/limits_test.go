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
