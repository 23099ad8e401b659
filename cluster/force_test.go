package cluster_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
)

// One of three members continues alone, with its ids, keys and history.
func TestForceNewCluster(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
		w, stop := load(t, c)
		poll.Until(t, "enough is written", func() bool { return w.count() > 200 })
		stop()
		// Writes through the other members may not have reached the survivor yet.
		for _, other := range c.Nodes[1:] {
			last := other.Status().Groups
			poll.Until(t, "the survivor has it all", func() bool {
				return slices.EqualFunc(c.Nodes[0].Status().Groups, last, func(a, b cluster.GroupStatus) bool { return a.Index >= b.Index })
			})
		}
		before := c.Nodes[0].Status()
		ids := []uint64{before.ID, c.Nodes[1].Status().ID, c.Nodes[2].Status().ID}
		for i := range c.Nodes {
			c.Stop(i)
		}

		c.Config(0).ForceNewCluster = true
		c.Restart(0)
		n := c.Nodes[0]
		after := n.Status()
		if after.ID != before.ID || after.ClusterID != before.ClusterID || len(n.Members()) != 1 {
			t.Fatalf("member %x of %x with %v", after.ID, after.ClusterID, n.Members())
		}
		w.checkRestored(t, n, 1<<62)
		checkHistory(t, n, w)
		if a := mustPut(t, n, "/alone", "v"); a.Index <= before.ClosedIndex {
			t.Errorf("the indexes go back: %d after %d", a.Index, before.ClosedIndex)
		}

		// The flag stays in the unit file, and members are added.
		c.Config(0).ForceNewCluster = false // not for the new one
		joined := c.Join(0)
		c.Config(0).ForceNewCluster = true
		clustertest.SameHashes(t, &clustertest.Cluster{Nodes: []*cluster.Node{n, c.Nodes[joined]}})
		w.checkRestored(t, c.Nodes[joined], 1<<62)
		c.Stop(0)
		c.Restart(0)
		if m := c.Nodes[0].Members(); len(m) != 2 {
			t.Errorf("the flag has thrown members out: %v", m)
		}

		// An old member that returns learns that it was removed.
		_, err := cluster.Open(withDeadline(t), *c.Config(1))
		if !errors.Is(err, cluster.ErrExpelled) {
			t.Errorf("an old member comes back: %v", err)
		}
		if err := c.Nodes[0].RemoveMember(t.Context(), ids[2]); !errors.Is(err, cluster.ErrMemberRemoved) {
			t.Errorf("removing an old member: %v", err)
		}
	})
}

func withDeadline(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// checkHistory checks that the first event of some key is still in the history.
func checkHistory(t *testing.T, n *cluster.Node, w *writeLog) {
	t.Helper()
	for k, changes := range w.changes {
		page := mustGet(t, n, cluster.Read{Key: k, History: &store.RevisionQuery{Before: changes[0].index + 1, Limit: 1}}).History
		if len(page.Revisions) != 1 || page.Revisions[0].Event.Index != changes[0].index {
			t.Errorf("the history of %s up to %d: %v", k, changes[0].index, page)
		}
		return
	}
}

// TestForceNewClusterTwice loses the members a second time.
func TestForceNewClusterTwice(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		mustPut(t, c.Nodes[0], "/k", "1")
		poll.Until(t, "the survivor has it", func() bool {
			_, err := c.Nodes[1].Get(t.Context(), cluster.Read{Key: store.ParseKey("/k")})
			return err == nil
		})
		c.Stop(0)
		c.Stop(1)
		c.Config(1).ForceNewCluster = true
		c.Restart(1)
		mustPut(t, c.Nodes[1], "/k", "2")
		c.Config(0).ForceNewCluster = false
		joined := c.Join(1)
		poll.Until(t, "the new member votes", func() bool {
			s := c.Nodes[1].Status()
			return len(s.Meta.Voters) == 2 && len(s.Groups[0].Voters) == 2
		})
		c.Stop(joined)
		c.Stop(1)
		// A start without the flag re-enables it, even if that start finds no quorum.
		c.Config(1).ForceNewCluster = false
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if n, err := cluster.Open(ctx, *c.Config(1)); err == nil {
			n.Close()
			t.Fatal("one of two is a quorum")
		}
		c.Config(1).ForceNewCluster = true
		c.Restart(1)
		if m := c.Nodes[1].Members(); len(m) != 1 {
			t.Errorf("members %v", m)
		}
		if got := mustGet(t, c.Nodes[1], cluster.Read{Key: store.ParseKey("/k"), Quorum: true}); got.Event.Node.Value != "2" {
			t.Errorf("/k is %q", got.Event.Node.Value)
		}
	})
}

// The next start finishes an interrupted recovery, with or without the flag.
func TestForceNewClusterInterrupted(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2, Groups: 2})
		for _, key := range []string{"/a", "/b", "/c", "/d"} {
			mustPut(t, c.Nodes[0], key, "v")
		}
		revision := fillSpace(t, nodetest.Space(t, c.Nodes[0]))
		v3Keys := spaceKeys(t, nodetest.Space(t, c.Nodes[0]), 0)
		c.Stop(1)
		c.Stop(0)
		dir := c.Config(0).DataDir
		original := t.TempDir()
		mustCopy(t, dir, original)

		// Run the recovery once to get the new identity.
		c.Config(0).ForceNewCluster = true
		c.Restart(0)
		c.Stop(0)
		next, err := os.ReadFile(filepath.Join(dir, "identity.json"))
		if err != nil {
			t.Fatal(err)
		}
		var seed struct{ Seed string }
		if err := json.Unmarshal(next, &seed); err != nil {
			t.Fatal(err)
		}
		next = []byte(strings.ReplaceAll(string(next), `"started": true`, `"started": false`))
		next = regexp.MustCompile(`,\s*"checksum": "[0-9a-f]*"`).ReplaceAll(next, nil) // no longer valid

		finishTree := func(group int) {
			st, err := store.Open(store.Options{Dir: filepath.Join(dir, fmt.Sprint("group-", group)), Group: group, Groups: 2})
			if err == nil {
				err = errors.Join(st.StartLineage(seed.Seed), st.Close())
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		finishFlat := func() {
			st, err := flat.Open(store.Options{Dir: filepath.Join(dir, "group-flat")})
			if err == nil {
				err = errors.Join(st.StartLineage(seed.Seed), st.Close())
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for name, left := range map[string]func(){
			"decided":                func() {},
			"one store is done":      func() { finishTree(0) },
			"the flat store is done": finishFlat,
			"the log is gone": func() { // a recovery removes it after the last store
				finishTree(0)
				finishTree(1)
				finishFlat()
				mustRemove(t, filepath.Join(dir, "raft"))
			},
		} {
			for _, flag := range []bool{true, false} {
				t.Logf("%s, with the flag: %v", name, flag)
				mustRemove(t, dir)
				mustCopy(t, original, dir)
				mustWrite(t, filepath.Join(dir, "identity.next.json"), string(next))
				left()
				c.Config(0).ForceNewCluster = flag
				c.Restart(0)
				if m := c.Nodes[0].Members(); len(m) != 1 {
					t.Errorf("members %v", m)
				}
				for _, key := range []string{"/a", "/b", "/c", "/d"} {
					mustGet(t, c.Nodes[0], cluster.Read{Key: store.ParseKey(key), Quorum: true})
				}
				checkContinues(t, c.Nodes[0], v3Keys, revision)
				c.Stop(0)
			}
		}
	})
}

// The flag is rejected for a directory with which data would be lost silently.
func TestForceNewClusterRejects(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(t *testing.T, dir string)
		want   string
	}{
		"no member":  {func(t *testing.T, dir string) { mustRemove(t, dir) }, "holds no member"},
		"no log":     {func(t *testing.T, dir string) { mustRemove(t, filepath.Join(dir, "raft")) }, "raft log"},
		"a new disk": {func(t *testing.T, dir string) { mustRemove(t, filepath.Join(dir, "identity.json")) }, "holds no member"},
		"an old log": {nodetest.PutOldLog, "behind the store"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := nodetest.RunTwice(t)
				tc.change(t, c.Config(0).DataDir)
				c.Config(0).ForceNewCluster = true
				n, err := cluster.Open(withDeadline(t), *c.Config(0))
				if err == nil {
					n.Close()
					t.Fatal("it started")
				}
				if !strings.Contains(err.Error(), tc.want) {
					t.Errorf("%v does not say %q", err, tc.want)
				}
			})
		})
	}
}
