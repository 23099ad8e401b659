package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

func mustPut(t *testing.T, n *cluster.Node, key, value string) cluster.Answer {
	t.Helper()
	a, err := n.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(key), Value: value}, 0)
	if err != nil {
		t.Fatalf("set %s: %v", key, err)
	}
	return a
}

func mustGet(t *testing.T, n *cluster.Node, r cluster.Read) cluster.Answer {
	t.Helper()
	a, err := n.Get(t.Context(), r)
	if err != nil {
		t.Fatalf("get %s: %v", r.Key, err)
	}
	if a.Tree != nil {
		defer a.Tree.Close()
		if a.Event.Node.Nodes, err = clustertest.ReadAll(a.Tree); err != nil {
			t.Fatalf("read what is in %s: %v", r.Key, err)
		}
	}
	return a
}

// forGroups runs a test in simulated time, with one group and with four. Under -short it runs once, with
// two, because much of the time goes into opening a database for each group.
func forGroups(t *testing.T, f func(t *testing.T, groups int)) {
	counts := []int{1, 4}
	if testing.Short() {
		counts = []int{2}
	}
	for _, groups := range counts {
		t.Run(fmt.Sprintf("groups=%d", groups), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) { f(t, groups) })
		})
	}
}

func TestFirstIndex(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		for _, members := range []int{1, 3} {
			c := clustertest.Start(t, clustertest.Options{Members: members})
			a := mustPut(t, c.Nodes[0], "/foo", "bar")
			if want := uint64(2*members + 2); a.Index != want {
				t.Errorf("%d members: the first write has index %d, want %d", members, a.Index, want)
			}
		}
	})
}

func TestWritesThroughAnyMemberAreReadThereAtOnce(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
		for i := range 60 {
			n, key, value := c.Nodes[i%3], fmt.Sprintf("/d%d/k", i%7), fmt.Sprint(i)
			a := mustPut(t, n, key, value)
			got := mustGet(t, n, cluster.Read{Key: store.ParseKey(key)})
			if got.Event.Node.Value != value || got.Index < a.Index {
				t.Fatalf("wrote %s=%s at %d, read %q at %d", key, value, a.Index, got.Event.Node.Value, got.Index)
			}
			other := mustGet(t, c.Nodes[(i+1)%3], cluster.Read{Key: store.ParseKey(key), Quorum: true})
			if other.Event.Node.Value != value {
				t.Fatalf("a quorum read elsewhere shows %q after %q was acknowledged", other.Event.Node.Value, value)
			}
		}
	})
}

func TestRestartKeepsEverything(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups, SnapshotCount: 20})
		last := make(map[string]uint64)
		for round := range 3 {
			for i := range 30 {
				key := fmt.Sprintf("/d%d/k%d", i%5, i)
				last[key] = mustPut(t, c.Nodes[i%3], key, fmt.Sprint(round)).Index
			}
			for i := range 3 {
				c.Stop(i)
			}
			c.Restart(0, 1, 2)
			for key, index := range last {
				for _, n := range c.Nodes {
					if got := mustGet(t, n, cluster.Read{Key: store.ParseKey(key)}); got.Event.Node.ModifiedIndex != index {
						t.Fatalf("%s has index %d after the restart, was acknowledged with %d", key, got.Event.Node.ModifiedIndex, index)
					}
				}
			}
		}
		clustertest.SameHashes(t, c)
	})
}

// A member that was away while the log was compacted gets a snapshot, and goes on.
func TestSnapshotInstall(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups, SnapshotCount: 25})
		mustPut(t, c.Nodes[2], "/before", "x")
		c.Stop(2)
		var want cluster.Answer
		for i := range 400 {
			want = mustPut(t, c.Nodes[i%2], fmt.Sprintf("/d%d/k", i%9), fmt.Sprint(i))
		}
		c.Restart(2)
		got := mustGet(t, c.Nodes[2], cluster.Read{Key: want.Event.Node.Key})
		if got.Event.Node.ModifiedIndex != want.Index {
			t.Fatalf("the returned member shows index %d, want %d", got.Event.Node.ModifiedIndex, want.Index)
		}
		mustPut(t, c.Nodes[2], "/after", "y")
		clustertest.SameHashes(t, c)
	})
}

func TestRootOverGroups(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
		var last uint64
		for i := range 20 {
			a := mustPut(t, c.Nodes[i%3], fmt.Sprintf("/k%d", i), "v")
			begun := time.Now()
			got := mustGet(t, c.Nodes[i%3], cluster.Read{Key: store.ParseKey("/")})
			// A plain read shows the member's own write, unless its wait for the closed index timed
			// out.
			shown := slices.ContainsFunc(got.Event.Node.Nodes, func(n *store.Node) bool { return n.Key == a.Event.Node.Key })
			if shown != (got.Index >= a.Index) || !shown && time.Since(begun) < v2groups.RootReadWait {
				t.Fatalf("after write %d at %d the root shows %d nodes at %d", i, a.Index, len(got.Event.Node.Nodes), got.Index)
			}
			last = max(last, a.Index)
		}
		got := mustGet(t, c.Nodes[2], cluster.Read{Key: store.ParseKey("/"), Quorum: true})
		if len(got.Event.Node.Nodes) != 20 || got.Index < last {
			t.Fatalf("the root shows %d nodes at %d, want 20 at %d or later", len(got.Event.Node.Nodes), got.Index, last)
		}
		for i := range 20 {
			mustPut(t, c.Nodes[0], fmt.Sprintf("/d%d/sub/k", i), "v")
		}
		got = mustGet(t, c.Nodes[0], cluster.Read{Key: store.ParseKey("/"), Recursive: true, Quorum: true})
		var keys []string
		for _, n := range got.Event.Node.Nodes {
			keys = append(keys, n.Key.String())
			if n.Dir && (len(n.Nodes) != 1 || len(n.Nodes[0].Nodes) != 1) {
				t.Errorf("%s is not shown with all below it", n.Key)
			}
		}
		if len(keys) != 40 || !slices.IsSorted(keys) {
			t.Errorf("the root shows %d keys, want 40 in order: %v", len(keys), keys)
		}
	})
}

// Every member's root watcher sees every event once, in index order.
func TestRootWatchOverGroups(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
		const writers, each = 6, 40
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		logs := make([][]uint64, len(c.Nodes))
		var wg sync.WaitGroup
		for i, n := range c.Nodes {
			w, _, err := n.Watch(ctx, watch.Request{Recursive: true, Stream: true})
			if err != nil {
				t.Fatal(err)
			}
			defer w.Close()
			wg.Go(func() {
				for range writers * each {
					ev, err := w.Next(ctx)
					if err != nil {
						t.Errorf("watcher %d: %v", i, err)
						return
					}
					logs[i] = append(logs[i], ev.Index)
				}
			})
		}
		for j := range writers {
			wg.Go(func() {
				for i := range each {
					cmd := store.Command{Op: store.OpSet, Key: store.ParseKey(fmt.Sprintf("/w%d/k", j)), Value: fmt.Sprint(i)}
					if _, err := c.Nodes[j%3].Do(ctx, cmd, 0); err != nil {
						t.Errorf("write: %v", err)
					}
				}
			})
		}
		wg.Wait()
		for i, log := range logs {
			for k := range log {
				if k > 0 && log[k] <= log[k-1] {
					t.Fatalf("watcher %d saw %d after %d", i, log[k], log[k-1])
				}
				if log[k] != logs[0][k] {
					t.Fatalf("event %d has index %d on member %d and %d on member 0", k, log[k], i, logs[0][k])
				}
			}
		}
	})
}

// A write gets a higher index than the client has seen through another member. An index that no
// member has reached is rejected.
func TestSeenRaisesTheFloor(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 4})
		cmd := store.Command{Op: store.OpSet, Key: store.ParseKey("/a")}
		seen := mustPut(t, c.Nodes[0], "/first", "v").Index
		for i := range 60 {
			a, err := c.Nodes[i%3].Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(fmt.Sprintf("/d%d", i%9))}, seen)
			if err != nil || a.Index <= seen {
				t.Fatalf("index %d (%v) after %d was seen", a.Index, err, seen)
			}
			if a.Index > seen+uint64(2*4) {
				t.Fatalf("index %d after %d: indexes are wasted", a.Index, seen)
			}
			seen = a.Index
		}
		for _, unreal := range []uint64{seen + 1, seen + 900_000, 1 << 63} {
			if _, err := c.Nodes[1].Do(t.Context(), cmd, unreal); !errors.Is(err, cluster.ErrIndexTooHigh) {
				t.Errorf("write with %d, when the highest is %d: %v, want ErrIndexTooHigh", unreal, seen, err)
			}
			if _, err := c.Nodes[1].Get(t.Context(), cluster.Read{Key: cmd.Key, Seen: unreal}); !errors.Is(err, cluster.ErrIndexTooHigh) {
				t.Errorf("read with %d, when the highest is %d: %v, want ErrIndexTooHigh", unreal, seen, err)
			}
		}
	})
}

// With one group the log alone orders writes.
func TestOneGroupIgnoresSeen(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		n := clustertest.Start(t, clustertest.Options{}).Nodes[0]
		first := mustPut(t, n, "/a", "v").Index
		a, err := n.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/a")}, 900_000)
		if err != nil || a.Index != first+1 {
			t.Errorf("index %d (%v) after %d", a.Index, err, first)
		}
		if a, err := n.Get(t.Context(), cluster.Read{Key: store.ParseKey("/a"), Seen: 1 << 63}); err != nil || a.Index != first+1 {
			t.Errorf("read at %d: %v", a.Index, err)
		}
	})
}

func TestTTLExpires(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
		start := time.Now()
		_, err := c.Nodes[1].Do(t.Context(), store.Command{
			Op: store.OpSet, Key: store.ParseKey("/t"), Value: "v",
			HasTTL: true, TTL: 1, Expiration: start.Add(time.Second).UnixNano(),
		}, 0)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		w, _, err := c.Nodes[2].Watch(ctx, watch.Request{Key: store.ParseKey("/t"), From: 8})
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		for {
			ev, err := w.Next(ctx)
			if err != nil {
				t.Fatal(err)
			}
			if ev.Action == store.ActionExpire {
				break
			}
			if w, _, err = c.Nodes[2].Watch(ctx, watch.Request{Key: store.ParseKey("/t"), From: ev.Index + 1}); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(start); took < time.Second {
			t.Fatalf("expired after %v, before its time", took)
		}
	})
}

// A member that lost its data is not let in again under its old id.
func TestWipedMemberIsRejected(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		c.Stop(2)
		cfg := *c.Config(2)
		cfg.DataDir = t.TempDir()
		n, err := cluster.Open(t.Context(), cfg)
		if err == nil {
			n.Close()
			t.Fatal("it started")
		}
		t.Log(err)
	})
}

// TestLongHeartbeats starts members whose ticks are longer than some internal timeouts, and members
// with the shortest possible tick.
func TestLongHeartbeats(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		members   int
		heartbeat time.Duration
	}{
		{1, time.Millisecond}, {1, 1500 * time.Millisecond}, {1, 10 * time.Second}, {3, time.Millisecond}, {3, 1100 * time.Millisecond},
	} {
		t.Run(tt.heartbeat.String(), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{Members: tt.members})
				all := make([]int, tt.members)
				for i := range all {
					all[i] = i
					c.Config(i).Heartbeat, c.Config(i).ElectionTimeout = tt.heartbeat, 5*tt.heartbeat
				}
				c.Restart(all...)
				for i, n := range c.Nodes {
					mustPut(t, n, "/a", "b")
					mustGet(t, c.Nodes[(i+1)%len(all)], cluster.Read{Quorum: true})
				}
				// This makes further requests, with their own timeouts, in every group.
				if _, err := c.Nodes[0].AddMember(t.Context(), []string{"http://127.0.0.1:1"}); err != nil {
					t.Errorf("add a member: %v", err)
				}
			})
		})
	}
}
