package cluster_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/simtest"
	"github.com/witan-kv/witan/internal/v3auth"
	"github.com/witan-kv/witan/internal/v3kv"
	"github.com/witan-kv/witan/store"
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
			c = clustertest.Restore(t, o, file)
			checkAbove(t, c, seen)
			seen = raiseNumbers(t, c.Nodes[0], name)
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
		micros := uint64(before.UnixMicro())
		checkAbove(t, c, numbers{micros, micros, int64(micros)})
		if e, err := watchOne(t, c.Nodes[2], store.ParseKey("/"), seen.index); err != nil || e.Index != seen.index {
			t.Errorf("the first change: %v, %v", e, err)
		}
		if next := raiseNumbers(t, c.Nodes[2], "b"); next.revision != seen.revision+1 || next.users != seen.users+1 {
			t.Errorf("%+v follows %+v", next, seen)
		}
	})
}
