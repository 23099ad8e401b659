package offline_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestVerifyDir(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 2, SnapshotCount: 20})
		for _, key := range []string{"/a/1", "/b/2", "/c/3"} {
			for range 25 {
				mustPut(t, c.Nodes[0], key, "v")
			}
		}
		if _, err := offline.VerifyDir(c.Config(0).Offline()); err == nil || !strings.Contains(err.Error(), "stop the member first") {
			t.Errorf("a running member: %v", err)
		}
		n := c.Nodes[0]
		for i := range c.Nodes {
			c.Stop(i)
		}
		before := n.Status() // until the stop, a resent proposal could still raise the raft index
		for range 2 {
			r, err := offline.VerifyDir(c.Config(0).Offline())
			if err != nil {
				t.Fatal(err)
			}
			if r.ClusterID != before.ClusterID || r.MemberID != before.ID || r.Members != 3 || len(r.Groups) != 2 {
				t.Errorf("%+v", r)
			}
			nodes := 0
			for i, g := range r.Groups {
				nodes += g.Nodes
				if g.RaftIndex != before.Groups[i].RaftIndex || g.Hash != before.Groups[i].Hash || g.LogLast < g.RaftIndex {
					t.Errorf("group %d: %+v, was %+v", i, g, before.Groups[i])
				}
			}
			if nodes != 6 {
				t.Errorf("%d nodes", nodes)
			}
		}
		c.Restart(0, 1, 2)
		mustPut(t, c.Nodes[0], "/a/1", "still works")
		clustertest.SameHashes(t, c)
	})
}

func TestVerifyDirFinds(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		damage func(t *testing.T, dir string)
		want   string
	}{
		"nothing there": {func(t *testing.T, dir string) { must(t, os.RemoveAll(dir)) }, "holds no member's data"},
		"no log":        {func(t *testing.T, dir string) { must(t, os.RemoveAll(filepath.Join(dir, "raft"))) }, "the raft log"},
		"an old log":    {nodetest.PutOldLog, "behind the store"},
		"no store":      {func(t *testing.T, dir string) { must(t, os.RemoveAll(filepath.Join(dir, "group-0"))) }, "holds no store"},
		"a damaged table": {func(t *testing.T, dir string) {
			tables, err := filepath.Glob(filepath.Join(dir, "group-0", "db-*", "*.sst"))
			if err != nil || len(tables) == 0 {
				t.Fatal(tables, err)
			}
			for _, table := range tables {
				b, err := os.ReadFile(table)
				if err != nil {
					t.Fatal(err)
				}
				b[5] ^= 0x10
				must(t, os.WriteFile(table, b, 0o600))
			}
		}, "checksum"},
		"an unfinished restore": {func(t *testing.T, dir string) {
			must(t, os.WriteFile(filepath.Join(dir, "restore-unfinished"), nil, 0o600))
		}, "has not finished"},
		"a half done force": {func(t *testing.T, dir string) {
			must(t, os.WriteFile(filepath.Join(dir, "identity.next.json"), []byte("{}"), 0o600))
		}, "cut short"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := nodetest.RunTwice(t)
				tc.damage(t, c.Config(0).DataDir)
				if _, err := offline.VerifyDir(c.Config(0).Offline()); err == nil || !strings.Contains(err.Error(), tc.want) {
					t.Errorf("%v does not say %q", err, tc.want)
				}
			})
		})
	}
}

// A store that was rebuilt from another member's is ahead of the log until the member has caught up.
func TestVerifyRebuiltStore(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		c.Stop(0)
		old := c.CopyData(0)
		c.Restart(0)
		mustPut(t, c.Nodes[0], "/k", "v")
		c.Stop(0)
		cfg := c.Config(0).Offline()
		must(t, os.RemoveAll(datadir.RaftDir(cfg.DataDir)))
		must(t, os.Rename(datadir.RaftDir(old), datadir.RaftDir(cfg.DataDir)))
		r, err := offline.VerifyDir(cfg)
		if err == nil {
			t.Fatal("the store is not ahead of the log")
		}
		id, err := datadir.LoadIdentity(cfg.DataDir)
		must(t, err)
		id.Rebuilt = map[int]uint64{0: r.Groups[0].RaftIndex}
		must(t, id.Save(cfg.DataDir))
		_, err = offline.VerifyDir(cfg)
		must(t, err)
	})
}

func TestVerifyBackup(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		mustPut(t, c.Nodes[0], "/a/b", "v")
		file, index := clustertest.Backup(t, c.Nodes[0])
		r, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file))
		if err != nil || r.Nodes != 2 || r.Index != index || r.ClusterID != c.Nodes[0].ClusterID() || len(r.SHA256) != 64 {
			t.Errorf("%+v %v", r, err)
		}
		file[len(file)/2] ^= 1
		if _, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); err == nil {
			t.Error("a damaged backup passes")
		}
	})
}
