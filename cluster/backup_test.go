package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// writeLog records the acknowledged changes of each key, in order.
type writeLog struct {
	mu      sync.Mutex
	changes map[store.Key][]change
}

type change struct {
	index uint64
	node  *store.Node // nil when the key was removed
}

// at returns the node that a key had right after the given index.
func (w *writeLog) at(k store.Key, index uint64) (n *store.Node) {
	for _, c := range w.changes[k] {
		if c.index > index {
			break
		}
		n = c.node
	}
	return n
}

// write changes keys through n until ctx ends. No two writers use the same key.
func (w *writeLog) write(ctx context.Context, n *cluster.Node, writer int) error {
	random := rand.New(rand.NewPCG(uint64(writer), 1))
	for i := 0; ctx.Err() == nil; i++ {
		k := store.ParseKey(fmt.Sprintf("/d%d-%d/%c/k%d", writer, random.IntN(5), 'a'+rune(random.IntN(3)), random.IntN(4)))
		cmd := store.Command{Op: store.OpSet, Key: k, Value: fmt.Sprint(i)}
		switch random.IntN(6) {
		case 0:
			cmd = store.Command{Op: store.OpDelete, Key: k}
		case 1:
			cmd = store.Command{Op: store.OpCreateInOrder, Value: fmt.Sprint(i)}
		}
		a, err := n.Do(context.Background(), cmd, 0)
		var rejected *store.Error
		if errors.As(err, &rejected) {
			continue // there was nothing to remove
		}
		if err != nil {
			return err
		}
		c := change{index: a.Event.Index}
		if !a.Event.Action.Removes() {
			c.node = a.Event.Node
		}
		w.mu.Lock()
		w.changes[a.Event.Node.Key] = append(w.changes[a.Event.Node.Key], c)
		w.mu.Unlock()
	}
	return nil
}

// load writes through all members until stopped.
func load(t *testing.T, c *clustertest.Cluster) (w *writeLog, stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	w = &writeLog{changes: map[store.Key][]change{}}
	var wg sync.WaitGroup
	for i, n := range c.Nodes {
		wg.Go(func() {
			if err := w.write(ctx, n, i); err != nil {
				t.Error(err)
			}
		})
	}
	return w, func() { cancel(); wg.Wait() }
}

func (w *writeLog) count() (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, changes := range w.changes {
		n += len(changes)
	}
	return n
}

// checkRestored checks that n has the state that the recorded changes had reached at index.
func (w *writeLog) checkRestored(t *testing.T, n *cluster.Node, index uint64) {
	t.Helper()
	for k := range w.changes {
		want := w.at(k, index)
		a, err := n.Get(t.Context(), cluster.Read{Key: k})
		switch {
		case want == nil && err == nil:
			t.Errorf("%s is there, with %d", k, a.Event.Node.ModifiedIndex)
		case want == nil:
		case err != nil:
			t.Errorf("%s: %v, want %q of %d", k, err, want.Value, want.ModifiedIndex)
		case a.Event.Node.Value != want.Value || a.Event.Node.ModifiedIndex != want.ModifiedIndex || a.Event.Node.CreatedIndex != want.CreatedIndex:
			t.Errorf("%s: %+v, want %+v", k, a.Event.Node, want)
		}
	}
}

// TestBackupUnderLoad takes a backup while all members write, and restores it
// into clusters of other sizes and other numbers of groups.
func TestBackupUnderLoad(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	var (
		w          *writeLog
		file       []byte
		index, old uint64
	)
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 4})
		old = c.Nodes[0].ClusterID()
		mustPut(t, c.Nodes[0], "/before", "v")
		var stop func()
		w, stop = load(t, c)
		poll.Until(t, "enough is written", func() bool { return w.count() > 300 })
		known := c.Nodes[2].Status().ClosedIndex
		file, index = clustertest.Backup(t, c.Nodes[1])
		more := w.count() + 100
		poll.Until(t, "more is written", func() bool { return w.count() > more })
		stop()
		if index < known {
			t.Errorf("a backup at %d after %d was seen", index, known)
		}
	})
	for _, o := range []clustertest.Options{{Members: 1, Groups: 1}, {Members: 3, Groups: 3}} {
		t.Run(fmt.Sprintf("%d members, %d groups", o.Members, o.Groups), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				r := clustertest.Restore(t, o, file)
				for _, n := range r.Nodes {
					w.checkRestored(t, n, index)
				}
				clustertest.SameHashes(t, r)
				checkIndexes(t, r.Nodes[0], index)
				if r.Nodes[0].ClusterID() == old {
					t.Error("it is the same cluster")
				}
				// A new member must get a snapshot, because the log lacks the restored keys.
				joined := r.Join(0)
				w.checkRestored(t, r.Nodes[joined], index)
				mustPut(t, r.Nodes[joined], "/joined/after", "v")
				clustertest.SameHashes(t, r)
				if o.Members == 1 {
					return // two members have no quorum if one stops
				}
				r.Stop(joined)
				mustPut(t, r.Nodes[0], "/while/it/is/down", "v")
				r.Restart(joined)
				clustertest.SameHashes(t, r)
			})
		})
	}
}

// checkIndexes checks that a restored cluster continues far above the backup's index.
func checkIndexes(t *testing.T, n *cluster.Node, backup uint64) {
	t.Helper()
	first := n.Status().ClosedIndex
	a := mustPut(t, n, "/after", "v")
	if a.Index <= first || first < backup+offline.DefaultIndexBump {
		t.Errorf("the first index is %d, the backup's was %d", a.Index, backup)
	}
	for _, key := range []string{"/", "/after"} {
		for _, from := range []uint64{1, backup, first} {
			_, err := watchOne(t, n, store.ParseKey(key), from)
			var rejected *store.Error
			if !errors.As(err, &rejected) || rejected.Code != store.CodeEventIndexCleared {
				t.Errorf("watching %s from %d: %v", key, from, err)
			}
		}
		ev, err := watchOne(t, n, store.ParseKey(key), first+1)
		if err != nil || ev.Index != a.Index {
			t.Errorf("watching %s from now: %v %v", key, ev, err)
		}
	}
}

// watchOne returns the first event at or below k from an index on.
func watchOne(t *testing.T, n *cluster.Node, k store.Key, from uint64) (*store.Event, error) {
	t.Helper()
	w, _, err := n.Watch(t.Context(), watch.Request{Key: k, Recursive: true, From: from})
	if err != nil {
		return nil, err
	}
	defer w.Close()
	return w.Next(t.Context())
}

// Without a quorum, a backup fails instead of showing a stale state.
func TestBackupWithoutQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		mustPut(t, c.Nodes[0], "/k", "v")
		c.Stop(1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if b, err := c.Nodes[0].OpenBackup(ctx); err == nil || b != nil {
			t.Errorf("%v, a backup to write: %v", err, b != nil)
		}
	})
}

// TestOldMembersStayOut starts a member of the old cluster in place of a restored member, with the
// same addresses and token.
func TestOldMembersStayOut(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		mustPut(t, c.Nodes[0], "/k", "backup")
		file, _ := clustertest.Backup(t, c.Nodes[0])
		mustPut(t, c.Nodes[0], "/k", "later")
		for i := range c.Nodes {
			c.Stop(i)
		}
		old := *c.Config(2)
		for i := range 2 {
			cfg := c.Config(i)
			cfg.DataDir = t.TempDir()
			if _, err := offline.Restore(t.Context(), cfg.Offline(), bytes.NewReader(file), offline.DefaultIndexBump); err != nil {
				t.Fatal(err)
			}
		}
		c.Restart(0, 1)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if n, err := cluster.Open(ctx, old); err == nil {
			n.Close()
			t.Error("an old member takes part")
		}
		for _, n := range c.Nodes[:2] {
			if got := mustGet(t, n, cluster.Read{Key: store.ParseKey("/k"), Quorum: true}); got.Event.Node.Value != "backup" {
				t.Errorf("/k is %q", got.Event.Node.Value)
			}
		}
		mustPut(t, c.Nodes[1], "/k", "restored")
	})
}
