package cluster_test

import (
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// TestNewDeepKeys checks that a write that would create directories beyond the depth limit stays out
// of the log.
func TestNewDeepKeys(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		n := clustertest.Start(t, clustertest.Options{}).Nodes[0]
		deepest := strings.Repeat("/d", store.MaxDepth)
		mustPut(t, n, deepest, "v")
		_, before := mustPosition(n)

		deep, belowValue := store.ParseKey("/new"+deepest), store.ParseKey(deepest+"/d")
		for _, tt := range []struct {
			cmd   store.Command
			code  store.Code
			cause string
		}{
			{store.Command{Op: store.OpSet, Key: deep}, store.CodeInvalidField, "129 parts, the limit is 128"},
			{store.Command{Op: store.OpSet, Key: belowValue}, store.CodeInvalidField, "the limit is 128"},
			{store.Command{Op: store.OpCreate, Key: store.ParseKey(strings.Repeat("/d", 16_000))}, store.CodeInvalidField, "the limit is 128"},
			{store.Command{Op: store.OpCreateInOrder, Key: deep.Parent()}, store.CodeInvalidField, "the limit is 128"},
			{store.Command{Op: store.OpSet, Key: store.ParseKey(strings.Repeat("/d", 17_000))}, store.CodeInvalidField, "longer than"},
			{store.Command{Op: store.OpBatch, Batch: []store.Command{{Op: store.OpDelete, Key: deep}}}, store.CodeInvalidField, "a request of its own"},
			{store.Command{Op: store.OpDelete, Key: deep, Recursive: true}, store.CodeKeyNotFound, "/new"},
			{store.Command{Op: store.OpSet, Key: deep, Refresh: true}, store.CodeKeyNotFound, "/new"},
			{store.Command{Op: store.OpCompareAndSwap, Key: belowValue, PrevIndex: 1}, store.CodeNotDir, deepest},
		} {
			a, err := n.Do(t.Context(), tt.cmd, 0)
			if e, ok := errors.AsType[*store.Error](err); !ok || e.Code != tt.code || !strings.Contains(e.Cause, tt.cause) || e.Index == 0 || a.Index != e.Index {
				t.Errorf("operation %d at depth %d: %v, want %d %s", tt.cmd.Op, tt.cmd.Key.Depth(), err, tt.code, tt.cause)
			}
		}
		if _, after := mustPosition(n); after != before {
			t.Errorf("what is refused has gone into the log, which went from %d to %d", before, after)
		}
	})
}

// TestStoredDeepKeys uses a key that is deeper than the limit through every member, so also through
// those that forward their proposals.
func TestStoredDeepKeys(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		dir := store.ParseKey(strings.Repeat("/d", store.MaxDepth))
		if _, err := c.Nodes[0].Do(t.Context(), store.Command{Op: store.OpSet, Key: dir, Dir: true}, 0); err != nil {
			t.Fatal(err)
		}
		sub := dir.Child("sub")
		key := sub.Child("key")
		for _, n := range c.Nodes {
			var last uint64
			for _, cmd := range []store.Command{
				{Op: store.OpCreate, Key: sub, Dir: true},
				{Op: store.OpSet, Key: key, Value: "1"},
				{Op: store.OpSet, Key: key, Value: "2", Time: 1, User: "root"},
				{Op: store.OpCompareAndSwap, Key: key, Value: "3", PrevValue: "2"},
				{Op: store.OpSet, Key: key, Refresh: true, HasTTL: true, TTL: 1000},
				{Op: store.OpCreateInOrder, Key: sub},
				{Op: store.OpCompareAndDelete, Key: key, PrevValue: "3"},
				{Op: store.OpDelete, Key: sub, Dir: true, Recursive: true},
			} {
				a, err := n.Do(t.Context(), cmd, 0)
				if err != nil {
					t.Fatalf("operation %d: %v", cmd.Op, err)
				}
				if cmd.Op == store.OpCompareAndSwap {
					last = a.Index
				}
			}
			if a := mustGet(t, n, cluster.Read{Key: key, At: last}); a.Event.Node.Value != "3" {
				t.Errorf("read %q", a.Event.Node.Value)
			}
			w, _, err := n.Watch(t.Context(), watch.Request{Key: key, From: last})
			if err != nil {
				t.Fatal(err)
			}
			if e, err := w.Next(t.Context()); err != nil || e.Index != last {
				t.Errorf("watched %v, %v; want index %d", e, err, last)
			}
			w.Close()
		}
		clustertest.SameHashes(t, c)
	})
}

// TestDeepKeysShareLogEntries mixes writes of deep keys, which have the old command format, with ordinary ones.
func TestDeepKeysShareLogEntries(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		deep := store.ParseKey(strings.Repeat("/d", store.MaxDepth))
		if _, err := c.Nodes[0].Do(t.Context(), store.Command{Op: store.OpSet, Key: deep, Dir: true}, 0); err != nil {
			t.Fatal(err)
		}
		const perDir = 200
		var keys []store.Key
		for i := range perDir {
			name := strconv.Itoa(i)
			keys = append(keys, deep.Child(name), store.ParseKey("/plain").Child(name))
		}

		_, before := mustPosition(c.Nodes[0])
		var writers sync.WaitGroup
		for i, key := range keys {
			writers.Go(func() {
				cmd := store.Command{Op: store.OpCreate, Key: key, Value: strconv.Itoa(i)}
				if _, err := c.Nodes[i%len(c.Nodes)].Do(t.Context(), cmd, 0); err != nil {
					t.Errorf("write %d: %v", i, err)
				}
			})
		}
		writers.Wait()

		clustertest.SameHashes(t, c)
		if _, after := mustPosition(c.Nodes[0]); after-before >= perDir {
			t.Errorf("%d log entries for %d deep keys", after-before, perDir)
		}
		for i, key := range keys {
			if got := mustGet(t, c.Nodes[0], cluster.Read{Key: key}).Event.Node.Value; got != strconv.Itoa(i) {
				t.Errorf("write %d has stored %q", i, got)
			}
		}
	})
}

// mustPosition returns the position of a member's first group.
func mustPosition(n *cluster.Node) (index, raftIndex uint64) {
	g := n.Status().Groups[0]
	return g.Index, g.RaftIndex
}
