package cluster_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch"
)

// numbers are the highest that the clients of some cluster have seen.
type numbers struct {
	index, users uint64
	revision     int64
}

// raiseNumbers changes both key spaces and the users.
func raiseNumbers(t *testing.T, n *cluster.Node, name string) numbers {
	t.Helper()
	revision := nodetest.V3Put(t, nodetest.Space(t, n), name, "", 0)
	users, err := n.ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpAddRole, Role: name}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return numbers{mustPut(t, n, "/"+name, "").Index, users.Version, revision}
}

// checkAbove checks that each running member ends the watches and tokens of clients who have seen old.
func checkAbove(t *testing.T, c *clustertest.Cluster, old numbers) {
	t.Helper()
	for i, n := range c.Nodes {
		if n == nil {
			continue
		}
		for _, key := range []string{"/", "/a", "/b"} {
			_, _, err := n.Watch(t.Context(), watch.Request{Key: store.ParseKey(key), Recursive: true, From: old.index + 1})
			if rejected, ok := errors.AsType[*store.Error](err); !ok || rejected.Code != store.CodeEventIndexCleared {
				t.Errorf("member %d: a watch of %s after %d: %v", i, key, old.index, err)
			}
		}
		_, err := nodetest.Space(t, n).Watch(&pb.WatchCreateRequest{Key: []byte("a"), StartRevision: old.revision + 1})
		if _, ok := errors.AsType[*v3kv.CompactedError](err); !ok {
			t.Errorf("member %d: a watch after revision %d: %v", i, old.revision, err)
		}
		if users, err := n.FlatAuth(t.Context()); err != nil || users.Since <= old.users+1 {
			t.Errorf("member %d: a token of version %d holds in %+v: %v", i, old.users, users, err)
		}
	}
}

func TestNumbersNeverGoBack(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		sunday, _ := clustertest.Backup(t, c.Nodes[0])
		raiseNumbers(t, c.Nodes[0], "sunday")
		monday, _ := clustertest.Backup(t, c.Nodes[0])
		seen := raiseNumbers(t, c.Nodes[0], "monday")

		restore := func(name string, file []byte, o clustertest.Options) {
			c.Stop(0)
			time.Sleep(time.Second)
			c = clustertest.Restore(t, o, file)
			checkAbove(t, c, seen)
			seen = raiseNumbers(t, c.Nodes[0], name)
			if max(seen.index, seen.users, uint64(seen.revision)) >= 1e14 {
				t.Errorf("%s: Lua cannot write %+v", name, seen)
			}
		}
		restore("of monday", monday, clustertest.Options{})
		restore("of sunday", sunday, clustertest.Options{Groups: 2})
		tuesday, _ := clustertest.Backup(t, c.Nodes[0])
		restore("of a restored cluster", tuesday, clustertest.Options{})

		// A copy of the directory lacks the last changes, like a survivor that was behind.
		c.Stop(0)
		stale := t.TempDir()
		mustCopy(t, c.Config(0).DataDir, stale)
		c.Restart(0)
		seen = raiseNumbers(t, c.Nodes[0], "lost")
		c.Stop(0)
		c.Config(0).DataDir, c.Config(0).ForceNewCluster = stale, true
		c.Restart(0)
		checkAbove(t, c, seen)
		seen = raiseNumbers(t, c.Nodes[0], "recovered")

		restore("of sunday again", sunday, clustertest.Options{})
	})
}

// An initial member whose clock is wrong does not choose the number, and one that starts late does not change it.
func TestInitialMembersAgreeOnTheFirstNumber(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		file, _ := clustertest.Backup(t, clustertest.Start(t, clustertest.Options{}).Nodes[0])
		c := clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: 2})
		for i := range c.Nodes {
			if _, err := offline.Restore(t.Context(), c.Config(i).Offline(), bytes.NewReader(file), offline.DefaultIndexBump); err != nil {
				t.Fatal(err)
			}
		}
		before := time.Now()
		c.Config(0).WallClock = func() time.Time { return time.Unix(0, 0).Add(time.Since(before)) }
		c.Restart(0, 1)
		seen := raiseNumbers(t, c.Nodes[0], "a")
		c.Restart(2)
		clustertest.SameHashes(t, c)
		clock := origin.First(before, 0, zerolog.Nop())
		checkAbove(t, c, numbers{clock, clock, int64(clock)})
		if e, err := watchOne(t, c.Nodes[2], store.ParseKey("/"), seen.index); err != nil || e.Index != seen.index {
			t.Errorf("the first change: %v, %v", e, err)
		}
		if next := raiseNumbers(t, c.Nodes[2], "b"); next.revision != seen.revision+1 || next.users != seen.users+1 {
			t.Errorf("%+v follows %+v", next, seen)
		}
	})
}

func TestClusterBeginsWhereRestoreSays(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		members            int
		bump, revisionBump uint64
		force              bool
		distance           int64 // from the backup; negative for the clock
	}{
		"by the clock":           {1, offline.DefaultIndexBump, 0, false, -1},
		"no bump, and forced":    {1, 0, 0, true, 0},
		"three members":          {3, 1000, 0, false, 1000},
		"a bump in etcd's words": {1, offline.DefaultIndexBump, 1, false, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				source := clustertest.Start(t, clustertest.Options{}).Nodes[0]
				old := raiseNumbers(t, source, "old")
				file, _ := clustertest.Backup(t, source)
				c := clustertest.Prepare(t, clustertest.Options{Members: tt.members})
				// Another restore since the backup has issued tokens.
				other := raiseNumbers(t, clustertest.Restore(t, clustertest.Options{}, file).Nodes[0], "other")
				var r offline.Restored
				for i := range c.Nodes {
					time.Sleep(time.Second)
					cfg := c.Config(i).Offline()
					cfg.RevisionBump, c.Config(i).ForceNewCluster = tt.revisionBump, tt.force
					var err error
					if r, err = offline.Restore(t.Context(), cfg, bytes.NewReader(file), tt.bump); err != nil {
						t.Fatal(err)
					}
				}
				if tt.distance >= 0 && (r.FirstRevision != old.revision+tt.distance || r.FirstIndex != old.index+uint64(tt.distance)) {
					t.Errorf("index %d and revision %d follow %+v", r.FirstIndex, r.FirstRevision, old)
				}
				time.Sleep(time.Second)
				c.Restart([]int{0, 1, 2}[:tt.members]...)
				if got := raiseNumbers(t, c.Nodes[0], "new"); got.index != r.FirstIndex+1 || got.revision != r.FirstRevision+1 || got.users <= other.users {
					t.Errorf("%+v follows index %d and revision %d", got, r.FirstIndex, r.FirstRevision)
				}
			})
		})
	}
}

// raftNumbers returns the terms and raft indexes that the clients of both APIs see.
func raftNumbers(t *testing.T, n *cluster.Node) map[string]uint64 {
	t.Helper()
	v2, v3 := mustPut(t, n, "/k", ""), nodetest.Space(t, n).Status()
	return map[string]uint64{
		"X-Raft-Term": v2.Term, "X-Raft-Index": v2.RaftIndex, "the term in the statistics": n.Status().Term,
		"raft_term": v3.Header.RaftTerm, "raftTerm": v3.RaftTerm, "raftIndex": v3.RaftIndex, "raftAppliedIndex": v3.RaftAppliedIndex,
	}
}

func TestTermsRiseUnderOneClusterID(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		file, _ := clustertest.Backup(t, clustertest.Start(t, clustertest.Options{}).Nodes[0])
		c := clustertest.Restore(t, clustertest.Options{Members: 2}, file)
		id, seen := c.Nodes[0].ClusterID(), raftNumbers(t, c.Nodes[0])
		stop := func(members ...int) {
			for _, i := range members {
				c.Stop(i)
			}
			time.Sleep(time.Second)
		}
		start := func(step string, members ...int) {
			c.Restart(members...)
			before := seen
			for _, i := range members {
				seen = raftNumbers(t, c.Nodes[i])
				for name, number := range seen {
					if number <= before[name] || c.Nodes[i].ClusterID() != id {
						t.Errorf("%s: %s goes from %d in cluster %x to %d in %x", step, name, before[name], id, number, c.Nodes[i].ClusterID())
					}
				}
			}
			stop(members...)
		}
		stop(0, 1)
		for i := range c.Nodes {
			c.Config(i).DataDir = t.TempDir()
			if _, err := offline.Restore(t.Context(), c.Config(i).Offline(), bytes.NewReader(file), offline.DefaultIndexBump); err != nil {
				t.Fatal(err)
			}
		}
		start("the same restore again", 0, 1)
		c.Config(0).ForceNewCluster, c.Config(1).ForceNewCluster = true, true
		start("a recovery", 0)
		start("a restart", 0)
		start("a recovery of the other member", 1)
	})
}

// An exact bump leaves the terms as raft counts them, so the id must change.
func TestSecondExactRestoreGetsAnotherID(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		file, _ := clustertest.Backup(t, c.Nodes[0])
		cfg, last := c.Config(0).Offline(), uint64(0)
		for range 2 {
			cfg.DataDir = t.TempDir()
			r, err := offline.Restore(t.Context(), cfg, bytes.NewReader(file), 1000)
			if err != nil || r.ClusterID == last {
				t.Fatalf("cluster %x follows %x: %v", r.ClusterID, last, err)
			}
			last = r.ClusterID
		}
	})
}
