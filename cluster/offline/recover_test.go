package offline_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// linkDelay is the time in which a message of tailOf's cluster arrives.
const linkDelay = 20 * time.Millisecond

// change is a request, and a test of whether a member has applied it.
type change struct {
	do      func(context.Context, *testing.T, *cluster.Node) error
	applied func(*testing.T, *cluster.Node) bool
}

func setKey(ctx context.Context, n *cluster.Node, key string) error {
	_, err := n.Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey(key)}, 0)
	return err
}

func hasKey(t *testing.T, n *cluster.Node, key string) bool {
	_, err := n.Get(t.Context(), cluster.Read{Key: store.ParseKey(key)})
	return err == nil
}

var keptChanges = map[string]change{
	"a v2 key": {
		func(ctx context.Context, _ *testing.T, n *cluster.Node) error { return setKey(ctx, n, "/last") },
		func(t *testing.T, n *cluster.Node) bool { return hasKey(t, n, "/last") },
	},
	"a v3 key": {
		func(ctx context.Context, t *testing.T, n *cluster.Node) error {
			_, err := nodetest.Space(t, n).Put(ctx, &pb.PutRequest{Key: []byte("last")})
			return err
		},
		func(t *testing.T, n *cluster.Node) bool {
			return nodetest.V3Get(t, nodetest.Space(t, n), "last") != nil
		},
	},
	"a lease": {
		func(ctx context.Context, t *testing.T, n *cluster.Node) error {
			_, err := nodetest.Space(t, n).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 1000})
			return err
		},
		func(t *testing.T, n *cluster.Node) bool {
			all, err := nodetest.Space(t, n).LeaseLeases(t.Context(), &pb.LeaseLeasesRequest{})
			return err == nil && len(all.Leases) == 1
		},
	},
	"a v2 role": {
		func(ctx context.Context, _ *testing.T, n *cluster.Node) error {
			_, _, err := n.ChangeAuth(ctx, &v2auth.Command{Op: v2auth.OpCreateRole, Name: "last"})
			return err
		},
		func(_ *testing.T, n *cluster.Node) bool {
			users, _ := n.LocalAuth()
			return strings.Contains(users.Encode(), "last")
		},
	},
	"a v3 user": {
		func(ctx context.Context, _ *testing.T, n *cluster.Node) error {
			_, err := n.ChangeFlatAuth(ctx, &v3auth.Command{Op: v3auth.OpAddUser, User: "last"}, nil)
			return err
		},
		func(_ *testing.T, n *cluster.Node) bool {
			users, _ := n.LocalFlatAuth()
			return len(users.Users) == 1
		},
	},
}

// settledLeader waits until one member leads all groups, and returns its number.
func settledLeader(t *testing.T, c *clustertest.Cluster, among ...int) (leader int) {
	t.Helper()
	poll.Until(t, "one member leads all groups", func() bool {
		at := slices.IndexFunc(among, func(i int) bool {
			s := c.Nodes[i].Status()
			followsElsewhere := slices.ContainsFunc(s.Groups, func(g cluster.GroupStatus) bool { return g.Leader != s.ID })
			return !followsElsewhere && s.Meta.Leader == s.ID && len(s.Added) == 1 && s.Added[0].Leader == s.ID
		})
		leader = among[max(at, 0)]
		return at >= 0
	})
	return leader
}

// tailOf returns a stopped cluster, and a copy of a member's directory from the last moment at which it had logged
// a change without knowing that it is committed.
func tailOf(t *testing.T, ch change) (c *clustertest.Cluster, member int, dir string) {
	t.Helper()
	c = clustertest.Prepare(t, clustertest.Options{Members: 3})
	for i := range c.Nodes {
		c.Config(i).StrictReconfig = false // so that a removal is logged at once
	}
	c.Restart(0, 1, 2)
	nodetest.Space(t, c.Nodes[0])
	time.Sleep(10 * time.Second)
	member = settledLeader(t, c, 0, 1, 2)
	for _, other := range []int{(member + 1) % 3, (member + 2) % 3} {
		c.Host(member).SetLink(c.Host(other), simtest.Link{Delay: linkDelay})
	}
	n := c.Nodes[member]
	ctx, cancel := context.WithCancel(t.Context())
	var request sync.WaitGroup
	request.Go(func() { _ = ch.do(ctx, t, n) }) // it may be cut off
	for range 20 {
		time.Sleep(linkDelay * 3 / 4)
		if dir != "" && ch.applied(t, n) { // the first copy is made before any response can arrive
			break
		}
		dir = c.CopyData(member)
	}
	if !ch.applied(t, n) {
		t.Fatal("the change was not applied")
	}
	cancel()
	request.Wait()
	for i := range c.Nodes {
		c.Stop(i)
	}
	return c, member, dir
}

// interruptRecovery leaves a directory as a crash does after the new identity is saved. The stores in finished have
// begun their new lineage already.
func interruptRecovery(t *testing.T, c *clustertest.Cluster, member int, finished ...string) {
	t.Helper()
	cfg := c.Config(member).Offline()
	dir := cfg.DataDir
	cfg.DataDir = c.CopyData(member)
	_, err := offline.Recover(t.Context(), cfg)
	must(t, err)
	must(t, os.Rename(filepath.Join(cfg.DataDir, datadir.IdentityFile), filepath.Join(dir, datadir.NextIdentityFile)))
	for _, name := range finished {
		must(t, os.RemoveAll(filepath.Join(dir, name)))
		must(t, os.Rename(filepath.Join(cfg.DataDir, name), filepath.Join(dir, name)))
	}
}

// recoveries are the ways to make a stopped member the only one at its next start.
var recoveries = map[string]func(t *testing.T, c *clustertest.Cluster, member int){
	"recover": func(t *testing.T, c *clustertest.Cluster, member int) {
		_, err := offline.Recover(t.Context(), c.Config(member).Offline())
		must(t, err)
	},
	"force":       func(_ *testing.T, c *clustertest.Cluster, member int) { c.Config(member).ForceNewCluster = true },
	"interrupted": func(t *testing.T, c *clustertest.Cluster, member int) { interruptRecovery(t, c, member) },
	"interrupted between two stores": func(t *testing.T, c *clustertest.Cluster, member int) {
		interruptRecovery(t, c, member, "group-0")
	},
	"interrupted while it removed the log": func(t *testing.T, c *clustertest.Cluster, member int) {
		interruptRecovery(t, c, member, "group-0", "group-flat")
		spoil(t, c.Config(member).DataDir, "raft/*/*/logdb-0")
	},
}

// A change that is only in the tail of a log may have been acknowledged.
func TestRecoveryKeepsTheTail(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for name, ch := range keptChanges {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c, member, dir := tailOf(t, ch)
				file, _ := exportDir(t, dir)
				if !ch.applied(t, clustertest.Restore(t, clustertest.Options{}, file).Nodes[0]) {
					t.Error("the export lacks it")
				}
				for way, prepare := range recoveries {
					c.PutData(member, dir)
					c.Config(member).ForceNewCluster = false
					prepare(t, c, member)
					c.Restart(member)
					if n := c.Nodes[member]; !ch.applied(t, n) || len(n.Members()) != 1 {
						t.Errorf("%s: it is lost, or the members are %v", way, n.Members())
					}
					c.Stop(member)
					if exists, _ := filepath.Glob(filepath.Join(c.Config(member).DataDir, "*.damaged")); len(exists) > 0 {
						t.Errorf("%s has left %s", way, exists)
					}
				}
			})
		})
	}
}

// The log may have had acknowledged writes, so only a salvage goes on with what is left. It keeps the log.
func TestInterruptedRecoveryWithDamagedLog(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := lastCopy(t, clustertest.Options{})
		interruptRecovery(t, c, 0)
		dir := c.Config(0).DataDir
		spoil(t, dir, "raft/*/*/logdb-0/*.log")
		if _, err := cluster.Open(t.Context(), *c.Config(0)); err == nil || !strings.Contains(err.Error(), "recover --apply --salvage") {
			t.Fatalf("the start returned %v", err)
		}
		salvage := c.Config(0).Offline()
		salvage.Salvage = true
		if r, err := offline.Recover(t.Context(), salvage); err != nil || len(r.Damage.Faults) == 0 || r.Damage.UsersLost {
			t.Fatalf("the salvage returned %+v, %v", r, err)
		}
		c.Restart(0)
		users, _ := c.Nodes[0].LocalFlatAuth()
		if _, err := os.Stat(filepath.Join(dir, "raft.damaged")); err != nil || !hasKey(t, c.Nodes[0], "/k") || len(users.Roles) != 1 {
			t.Errorf("the key, the role or the log is gone: %s, %v", users.Encode(), err)
		}
	})
}

func TestRecoveryIgnoresTheTailsMembers(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for name, ch := range map[string]change{
		"its own removal": {
			func(ctx context.Context, _ *testing.T, n *cluster.Node) error {
				return n.RemoveMember(ctx, n.Status().ID)
			},
			func(*testing.T, *cluster.Node) bool { return true }, // Members does not show it, so the first copy counts
		},
		"an addition": {
			func(ctx context.Context, _ *testing.T, n *cluster.Node) error {
				_, err := n.AddLearner(ctx, cluster.PeerURLs{"http://192.0.2.1:2380"})
				return err
			},
			func(_ *testing.T, n *cluster.Node) bool { return len(n.Members()) == 4 },
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c, member, dir := tailOf(t, ch)
				c.PutData(member, dir)
				r, err := offline.Recover(t.Context(), c.Config(member).Offline())
				must(t, err)
				c.Restart(member)
				if members := c.Nodes[member].Members(); len(members) != 1 || len(r.Removed) != 2 {
					t.Errorf("the members are %v, and %x are removed", members, r.Removed)
				}
			})
		})
	}
}

// The dry run prefers the directory with an acknowledged write in its tail, even to the longer tail of a deposed leader.
func TestSurveyComparesTails(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		nodetest.Space(t, c.Nodes[0])
		time.Sleep(10 * time.Second)
		deposed := settledLeader(t, c, 0, 1, 2)
		a, b := (deposed+1)%3, (deposed+2)%3
		simtest.Partition([]*simtest.Host{c.Host(deposed)}, []*simtest.Host{c.Host(a), c.Host(b)})
		for range 5 {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
			_ = setKey(ctx, c.Nodes[deposed], "/never") // it has no quorum
			cancel()
		}
		leader := settledLeader(t, c, a, b)
		follower := a + b - leader
		time.Sleep(time.Second)
		before := c.CopyData(follower)
		c.Host(leader).SetLink(c.Host(follower), simtest.Link{Delay: linkDelay})
		mustPut(t, c.Nodes[leader], "/paid", "v")
		time.Sleep(time.Millisecond) // no file is being written
		with := c.CopyData(follower)
		c.Stop(deposed)

		found, err := offline.Survey(t.Context(), offline.Config{}, []string{before, c.Config(deposed).DataDir, with})
		must(t, err)
		for i, want := range []struct{ missing, undecided string }{{"/paid", ""}, {"/paid", "/never"}, {"", "/paid"}} {
			s := found[i]
			if s.Err != nil || strings.Join(s.Missing.Keys, " ") != want.missing || strings.Join(s.Undecided.Keys, " ") != want.undecided {
				t.Errorf("directory %d lacks %v, and has the tail %v: %v", i, s.Missing, s.Undecided, s.Err)
			}
		}
		if without, err := offline.Survey(t.Context(), offline.Config{}, []string{before, c.Config(deposed).DataDir}); err != nil || without[0].Missing.Count > 0 {
			t.Errorf("the writes of the deposed leader count as missing: %+v, %v", without, err)
		}
		file, _ := exportDir(t, with)
		if r, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); err != nil || r.Index != found[2].Indexes[0] {
			t.Errorf("the dry run reports index %d, and an export has %d: %v", found[2].Indexes, r.Index, err)
		}
	})
}
