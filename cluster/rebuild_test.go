package cluster_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/memnet"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// corruptTables flips a bit in every table of a member's store.
func corruptTables(t *testing.T, c *clustertest.Cluster, member, group int) {
	t.Helper()
	dir := filepath.Join(c.Config(member).DataDir, fmt.Sprintf("group-%d", group), "db-*")
	files, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%d tables in %s: %v", len(files), dir, err)
	}
	for _, path := range files {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		b[5] ^= 1
		mustWrite(t, path, string(b))
	}
}

// A damaged store is rebuilt from another member's, even after the log was compacted. The member
// keeps its id.
func TestDamagedStoreIsRebuilt(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups, SnapshotCount: 20})
		for i := range 100 {
			mustPut(t, c.Nodes[0], fmt.Sprintf("/k%d", i), "v")
		}
		clustertest.SameHashes(t, c)
		c.Stop(2)
		for i := range 100 {
			mustPut(t, c.Nodes[0], fmt.Sprintf("/k%d", i), "later")
		}
		for g := range groups {
			corruptTables(t, c, 2, g)
		}
		c.Restart(2)
		for i := range 100 {
			got := mustGet(t, c.Nodes[2], cluster.Read{Key: store.ParseKey(fmt.Sprintf("/k%d", i))})
			if v := got.Event.Node.Value; v != "later" {
				t.Fatalf("/k%d is %q", i, v)
			}
		}
		mustPut(t, c.Nodes[2], "/k", "its own")
		clustertest.SameHashes(t, c)
		// The rebuilt store was ahead of the log. A restart must not mistake that for a rollback.
		c.Stop(2)
		c.Restart(2)
		mustPut(t, c.Nodes[0], "/k", "last")
		clustertest.SameHashes(t, c)
		if _, err := os.Stat(filepath.Join(c.Config(2).DataDir, "group-0.damaged")); err != nil {
			t.Errorf("what was damaged is not kept: %v", err)
		}
	})
}

// A single member rebuilds its store from a complete log, and otherwise does not start.
func TestDamagedStoreOfSingleMember(t *testing.T) {
	t.Parallel()
	for name, compacted := range map[string]bool{"the log is complete": false, "the log was cut off": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				count := uint64(10_000)
				if compacted {
					count = 20
				}
				c := clustertest.Start(t, clustertest.Options{SnapshotCount: count})
				for i := range 100 {
					mustPut(t, c.Nodes[0], fmt.Sprintf("/k%d", i), "v")
				}
				if compacted {
					nodetest.AwaitSnapshot(t, c, groupid.Key(0).Shard)
				}
				c.Stop(0)
				corruptTables(t, c, 0, 0)
				if !compacted {
					c.Restart(0)
					for i := range 100 {
						mustGet(t, c.Nodes[0], cluster.Read{Key: store.ParseKey(fmt.Sprintf("/k%d", i)), Quorum: true})
					}
					return
				}
				for range 2 { // it does not come up empty the second time either
					n, err := cluster.Open(t.Context(), *c.Config(0))
					if err == nil {
						n.Close()
						t.Fatal("it started")
					}
					if !strings.Contains(err.Error(), "restore a backup") {
						t.Errorf("error %q", err)
					}
				}
			})
		})
	}
}

// A missing store is rebuilt, not created empty.
func TestStoreIsGone(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, SnapshotCount: 20})
		for i := range 100 {
			mustPut(t, c.Nodes[0], fmt.Sprintf("/k%d", i), "v")
		}
		c.Stop(1)
		mustRemove(t, filepath.Join(c.Config(1).DataDir, "group-0"))
		c.Restart(1)
		mustGet(t, c.Nodes[1], cluster.Read{Key: store.ParseKey("/k7")})
		clustertest.SameHashes(t, c)
	})
}

// A member whose log has lost its end must not start. The store is rolled back too, so only the
// high-water mark shows the loss.
func TestRaftLogLostItsEnd(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		for i := range 20 {
			mustPut(t, c.Nodes[0], fmt.Sprintf("/k%d", i), "v")
		}
		c.Stop(0)
		data := c.Config(0).DataDir
		copied := t.TempDir()
		mustCopy(t, data, copied)
		c.Restart(0)
		for i := range 20 {
			mustPut(t, c.Nodes[0], fmt.Sprintf("/k%d", i), "later")
		}
		c.Stop(0)
		for _, part := range []string{raftHostDir(t, c, 0), filepath.Join(data, "group-0")} {
			mustRemove(t, part)
			rel, err := filepath.Rel(data, part)
			if err != nil {
				t.Fatal(err)
			}
			mustCopy(t, filepath.Join(copied, rel), part)
		}
		n, err := cluster.Open(t.Context(), *c.Config(0))
		if err == nil {
			n.Close()
			t.Fatal("it started")
		}
		if !strings.Contains(err.Error(), "is damaged") || !strings.Contains(err.Error(), "member remove") {
			t.Errorf("error %q", err)
		}
	})
}

// A flipped bit in the identity is detected even if the JSON stays valid.
func TestIdentityHasAChecksum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		c.Stop(0)
		path := filepath.Join(c.Config(0).DataDir, "identity.json")
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		was := string(b)
		if !strings.Contains(was, `"firstIndex": 3`) {
			t.Fatal(was)
		}
		mustWrite(t, path, strings.Replace(was, `"firstIndex": 3`, `"firstIndex": 1`, 1))
		n, err := cluster.Open(t.Context(), *c.Config(0))
		if err == nil {
			n.Close()
			t.Fatal("it started")
		}
		if !strings.Contains(err.Error(), "checksum") {
			t.Errorf("error %q", err)
		}
		mustWrite(t, path, was)
		c.Restart(0)
	})
}

// Open reports damage in Dragonboat's files with advice, and does not panic. It ignores damage in
// files that are not needed.
func TestDamagedRaftFiles(t *testing.T) {
	t.Parallel()
	var stopped cluster.Config
	dir := t.TempDir()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{SnapshotCount: 2})
		c.Config(0).DataDir = dir
		c.Restart(0)
		for range 5 {
			mustPut(t, c.Nodes[0], "/k", "v")
		}
		for range 3 { // each start writes to the meta group
			c.Stop(0)
			c.Restart(0)
		}
		nodetest.AwaitSnapshot(t, c, groupid.MetaShard)
		stopped = *c.Config(0)
	})
	for _, tc := range []struct {
		name, pattern, rejected string
		damage                  func(b []byte) []byte
	}{
		{"the newest log", "logdb-0/*.log", "is damaged", func(b []byte) []byte { clear(b[:min(4096, len(b))]); return b }},
		{"the manifest", "logdb-0/MANIFEST-*", "is damaged", func(b []byte) []byte { clear(b[:64]); return b }},
		{"CURRENT", "logdb-0/CURRENT", "is damaged", func(b []byte) []byte { b[3] ^= 1; return b }},
		{"the snapshot of the meta group", "snapshot-part-1/*/*/*.gbsnap", "is damaged", func(b []byte) []byte { b[1100] ^= 1; return b }},
		{"the number of the host", "../../NODEHOST.ID", "", func(b []byte) []byte { b[9] ^= 1; return b }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			cfg := stopped
			cfg.DataDir, cfg.Logger = t.TempDir(), zerolog.Nop()
			mustCopy(t, stopped.DataDir, cfg.DataDir)
			files, err := filepath.Glob(filepath.Join(cfg.DataDir, "raft", "*", "*", tc.pattern))
			if err != nil || len(files) == 0 {
				t.Fatalf("%d files: %v", len(files), err)
			}
			for _, path := range files {
				b, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				mustWrite(t, path, string(tc.damage(b)))
			}
			if tc.rejected == "" {
				simtest.Run(t, func(t *testing.T) {
					c := clustertest.Prepare(t, clustertest.Options{})
					c.Config(0).DataDir = cfg.DataDir
					c.Restart(0)
				})
				return
			}
			// A Pebble that fails to open leaves goroutines behind, which simulated time does not allow. The
			// start fails before it waits for anything.
			cfg.PeerNetwork, cfg.SyncDelay = unplugged{}, nil
			if err := rejectedStart(t, &cfg); !strings.Contains(err.Error(), tc.rejected) || !strings.Contains(err.Error(), "member remove") {
				t.Errorf("error %v", err)
			}
		})
	}
}

// unplugged is the network of a machine that reaches no other.
type unplugged struct{}

func (unplugged) Listen(_ context.Context, address string) (net.Listener, error) {
	return memnet.New().Listen(netip.MustParseAddrPort(address))
}

func (unplugged) Dial(context.Context, string) (net.Conn, error) { return nil, syscall.ENETUNREACH }
