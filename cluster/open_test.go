package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// raftHostDir is the directory Dragonboat names after the host.
func raftHostDir(t *testing.T, c *clustertest.Cluster, member int) string {
	t.Helper()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(c.Config(member).DataDir, "raft", host)
}

func TestRestartUnderAnotherHostName(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Groups: 2})
		want := mustPut(t, c.Nodes[0], "/k", "v")
		c.Stop(0)
		// As if it had been written on another host; its settings file says so too.
		dir := raftHostDir(t, c, 0)
		if err := os.Rename(dir, filepath.Join(filepath.Dir(dir), "some-other-host")); err != nil {
			t.Fatal(err)
		}
		c.Restart(0)
		got := mustGet(t, c.Nodes[0], cluster.Read{Key: store.ParseKey("/k"), Quorum: true})
		if got.Event.Node.ModifiedIndex != want.Index {
			t.Errorf("index %d, want %d", got.Event.Node.ModifiedIndex, want.Index)
		}
	})
}

// The leader sends the meta group's snapshot to a new member. The raft log has that file's old path.
func TestJoinAfterDataDirMoved(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{SnapshotCount: 2})
		for range 3 { // each start adds entries to the meta group's log
			c.Stop(0)
			c.Restart(0)
		}
		nodetest.AwaitSnapshot(t, c, groupid.MetaShard)
		c.Stop(0)
		c.Config(0).SnapshotCount = 1 << 20 // no newer snapshot
		c.MoveData(0)
		c.Restart(0)
		mustPut(t, c.Nodes[c.Join(0)], "/k", "v")
	})
}

// A damaged data directory is rejected, with the reason.
func TestDamagedDataDirectories(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name   string
		damage func(t *testing.T, c *clustertest.Cluster)
		reason string
	}{
		{"the raft log is gone", func(t *testing.T, c *clustertest.Cluster) {
			mustRemove(t, filepath.Join(c.Config(0).DataDir, "raft"))
		}, "the raft log"},
		{"the identity cannot be read", func(t *testing.T, c *clustertest.Cluster) {
			mustWrite(t, filepath.Join(c.Config(0).DataDir, "identity.json"), "{")
		}, "identity.json"},
		{"the identity is empty", func(t *testing.T, c *clustertest.Cluster) {
			mustWrite(t, filepath.Join(c.Config(0).DataDir, "identity.json"), "{}")
		}, "identity.json"},
		{"the identity is gone", func(t *testing.T, c *clustertest.Cluster) {
			mustRemove(t, filepath.Join(c.Config(0).DataDir, "identity.json"))
		}, "identity.json is missing"},
		{"the identity is of the future", func(t *testing.T, c *clustertest.Cluster) {
			mustWrite(t, filepath.Join(c.Config(0).DataDir, "identity.json"), `{"format": 99}`)
		}, "format 99"},
		{"the raft log was rolled back", func(t *testing.T, c *clustertest.Cluster) {
			raft, copied := filepath.Join(c.Config(0).DataDir, "raft"), t.TempDir()
			mustCopy(t, raft, copied)
			c.Restart(0)
			for range 50 {
				mustPut(t, c.Nodes[0], "/k", "later")
			}
			c.Stop(0)
			mustRemove(t, raft)
			mustCopy(t, copied, raft)
		}, "behind the store"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				mustPut(t, c.Nodes[0], "/k", "v")
				c.Stop(0)
				tc.damage(t, c)
				n, err := cluster.Open(t.Context(), *c.Config(0))
				if err == nil {
					n.Close()
					t.Fatal("it started")
				}
				if !strings.Contains(err.Error(), tc.reason) {
					t.Errorf("error %q does not say %q", err, tc.reason)
				}
			})
		})
	}
}

func TestDataDirectoryInUse(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		n, err := cluster.Open(t.Context(), *c.Config(0))
		if err == nil {
			n.Close()
			t.Fatal("two members share a data directory")
		}
		if !strings.Contains(err.Error(), "in use") {
			t.Errorf("error %q", err)
		}
	})
}

// A copy of a running member's directory is rejected at any address, and the original keeps running.
func TestCopiedDataDirectory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		c.Stop(0)
		copied := *c.Config(0)
		copied.DataDir = c.CopyData(0)
		c.Restart(0)
		copied.ListenPeerURLs = []string{"http://127.0.0.1:0"}
		for _, at := range [][]string{copied.AdvertisePeerURLs, {"http://127.0.0.1:1"}} {
			copied.AdvertisePeerURLs = at
			n, err := cluster.Open(t.Context(), copied)
			if err == nil {
				n.Close()
			}
			if err == nil || !strings.Contains(err.Error(), "runs already") {
				t.Errorf("a copy at %s: %v", at, err)
			}
		}
		mustPut(t, c.Nodes[0], "/k", "v")
	})
}

func TestOwnNameMissing(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		cfg := cluster.DefaultConfig()
		cfg.DataDir = t.TempDir()
		cfg.ListenPeerURLs = []string{"http://127.0.0.1:0"}
		cfg.InitialCluster = []cluster.Peer{{Name: "other", URLs: []string{"http://127.0.0.1:1"}}}
		_, err := cluster.Open(t.Context(), cfg)
		if err == nil || !strings.Contains(err.Error(), "couldn't find local name") {
			t.Errorf("error %v", err)
		}
	})
}

func mustRemove(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}

func mustWrite(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// mustCopy copies a directory tree.
func mustCopy(t *testing.T, from, to string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}
