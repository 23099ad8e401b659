package offline_test

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/storefiles"
)

// lastCopy returns a stopped member with a key of each API and a role. Its log has a blob, and the role in
// its write-ahead log. With o.SnapshotCount, the v2 keys and the meta group have a snapshot.
func lastCopy(t *testing.T, o clustertest.Options) *clustertest.Cluster {
	t.Helper()
	c := clustertest.Start(t, o)
	nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), "k", strings.Repeat("v", 600_000), 0)
	for range 20 {
		mustPut(t, c.Nodes[0], "/k", "v")
	}
	if o.SnapshotCount > 0 {
		nodetest.AwaitSnapshot(t, c, groupid.Key(0).Shard)
	}
	c.Stop(0)
	c.Restart(0)
	_, err := c.Nodes[0].ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpAddRole, Role: "reader"}, nil)
	must(t, err)
	if o.SnapshotCount > 0 {
		nodetest.AwaitSnapshot(t, c, groupid.MetaShard)
	}
	c.Stop(0)
	return c
}

// spoil overwrites some bytes of the files that match, and removes the folders.
func spoil(t *testing.T, dir, pattern string) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, pattern))
	if len(paths) == 0 {
		t.Fatalf("nothing matches %s", pattern)
	}
	for _, path := range paths {
		b, err := os.ReadFile(path)
		if must(t, os.RemoveAll(path)); err == nil {
			copy(b[min(10, len(b)):], "not the bytes that were here")
			must(t, os.WriteFile(path, b, 0o600))
		}
	}
}

func filesBelow(dir string) map[string][]byte {
	files := map[string][]byte{}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, _ error) error {
		if path != "DAMAGED" {
			files[path], _ = os.ReadFile(filepath.Join(dir, path))
		}
		return nil
	})
	return files
}

func salvageExport(t *testing.T, dir string) offline.Exported {
	t.Helper()
	_, x := exported(t, func(f *os.File) (offline.Exported, error) {
		return offline.ExportDir(t.Context(), offline.Config{DataDir: dir, Salvage: true, WithoutUsers: true}, f, "test")
	})
	return x
}

// A Pebble that fails to open leaves goroutines behind, so TestE2ESalvage has the tables and the manifest.
func TestSalvage(t *testing.T) {
	t.Parallel()
	const pebble = "raft/*/*/logdb-0/"
	for name, tc := range map[string]struct {
		pattern                       string
		snapshots                     uint64
		harmless, usersLost, treeLost bool
	}{
		"the write-ahead log":  {pattern: pebble + "*.log", usersLost: true},
		"the whole log":        {pattern: "raft", usersLost: true},
		"the meta snapshot":    {pattern: "raft/*/*/*/snapshot-1-*/snapshot-*", snapshots: 3, usersLost: true},
		"an applied blob":      {pattern: "raft/*.blob", harmless: true},
		"a store with its log": {pattern: "group-0/db-*/*.sst"},
		"a store without":      {pattern: "group-0/db-*/*.sst", snapshots: 3, treeLost: true},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && name != "the write-ahead log" {
				t.Skip("it opens a member eight times, and -short is set")
			}
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := lastCopy(t, clustertest.Options{SnapshotCount: tc.snapshots})
				cfg := c.Config(0).Offline()
				dir := cfg.DataDir
				spoil(t, dir, tc.pattern)
				log := filesBelow(filepath.Join(dir, "raft"))
				check := func(what string, d offline.Damage) {
					t.Helper()
					if len(d.Faults) == 0 || d.UsersLost != tc.usersLost || (len(d.Missing) > 0) != (tc.usersLost || tc.treeLost) {
						t.Errorf("%s reports %+v", what, d)
					}
				}
				if _, err := offline.VerifyDir(cfg); err == nil || !strings.Contains(err.Error(), "witan recover") {
					t.Errorf("verify: %v", err)
				}
				found, err := offline.Survey(t.Context(), offline.Config{Salvage: true, WithoutUsers: true}, []string{dir})
				must(t, err)
				must(t, found[0].Err)
				check("the dry run", found[0].Damage)
				x := salvageExport(t, dir)
				if check("the export", x.Damage); x.FlatKeys != 1 || (x.Nodes == 0) != tc.treeLost {
					t.Errorf("exported %+v", x)
				}

				r, err := offline.Recover(t.Context(), cfg)
				if cfg.Salvage = true; !tc.harmless {
					if err == nil || !strings.Contains(err.Error(), "--salvage") {
						t.Fatalf("without Salvage: %v", err)
					}
					r, err = offline.Recover(t.Context(), cfg)
				}
				if tc.usersLost {
					if err == nil || !strings.Contains(err.Error(), "--without-users") {
						t.Fatalf("without WithoutUsers: %v", err)
					}
					cfg.WithoutUsers = true
					r, err = offline.Recover(t.Context(), cfg)
				}
				must(t, err)
				check("the recovery", r.Damage)
				if strings.HasPrefix(tc.pattern, "raft") && !maps.EqualFunc(log, filesBelow(filepath.Join(dir, "raft.damaged")), bytes.Equal) {
					t.Error("the damaged log is not kept as it was")
				}
				c.Restart(0)
				n := c.Nodes[0]
				if _, err := n.Get(t.Context(), cluster.Read{Key: store.ParseKey("/k")}); (err != nil) != tc.treeLost {
					t.Errorf("the v2 key: %v", err)
				}
				users, _ := n.LocalFlatAuth()
				if nodetest.V3Get(t, nodetest.Space(t, n), "k") == nil || !tc.usersLost && len(users.Roles) != 1 {
					t.Errorf("the v3 key or the role is gone; the users are %s", users.Encode())
				}
			})
		})
	}
}

// The entries before the damage are applied, and none after it.
func TestSalvageStopsAtDamage(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		nodetest.Space(t, c.Nodes[0])
		mustPut(t, c.Nodes[0], "/before", "v")
		mustPut(t, c.Nodes[0], "/large", strings.Repeat("v", 600_000))
		mustPut(t, c.Nodes[0], "/after", "v")
		c.Stop(0)
		dir := c.Config(0).DataDir
		spoil(t, dir, "group-0")
		spoil(t, dir, "raft/*.blob")
		if x := salvageExport(t, dir); x.Nodes != 1 || len(x.Damage.Missing) != 1 || x.Damage.UsersLost {
			t.Errorf("%+v", x)
		}
	})
}

func TestSalvageWithoutIdentity(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		cfg := lastCopy(t, clustertest.Options{Groups: 2}).Config(0).Offline()
		_, err := offline.Recover(t.Context(), cfg) // so that the stores have a lineage
		must(t, err)
		spoil(t, cfg.DataDir, "identity.json")
		if _, err := offline.Recover(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "export --salvage") {
			t.Errorf("a recovery: %v", err)
		}
		if x := salvageExport(t, cfg.DataDir); x.Nodes != 1 || x.FlatKeys != 1 || !x.Damage.UsersLost {
			t.Errorf("%+v", x)
		}
	})
}

// A salvage that is refused for its users has not set a damaged store aside.
func TestRefusedSalvageChangesNothing(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		cfg := lastCopy(t, clustertest.Options{}).Config(0).Offline()
		spoil(t, cfg.DataDir, "raft")
		spoil(t, cfg.DataDir, "group-0/db-*/*.sst")
		cfg.Salvage = true
		if _, err := offline.Recover(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "--without-users") {
			t.Errorf("a recovery: %v", err)
		}
		if moved, _ := filepath.Glob(filepath.Join(cfg.DataDir, "*.damaged")); len(moved) > 0 {
			t.Errorf("it has left %s", moved)
		}
	})
}

func TestSurveyFindsOlderCopy(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		c.Stop(0)
		old := c.CopyData(0)
		c.Restart(0)
		c.Stop(0)
		found, err := offline.Survey(t.Context(), offline.Config{}, []string{old, c.Config(0).DataDir})
		if err != nil || len(found[0].Damage.Faults) != 1 || len(found[1].Damage.Faults) != 0 {
			t.Errorf("%+v, %v", found, err)
		}
	})
}

// The log of a recovered cluster lacks the first key, so only the damaged stores have it.
func TestSalvageRepairsStore(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"behind", "behind without a log", "no CURRENT", "CURRENT and KEYREGISTRY"} {
		t.Run(fault, func(t *testing.T) {
			if testing.Short() && fault != "behind" {
				t.Skip("it opens a member six times, and -short is set")
			}
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				putAndStop := func(key string) {
					nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), key, "v", 0)
					mustPut(t, c.Nodes[0], key, "v")
					c.Stop(0)
				}
				putAndStop("/first")
				cfg := c.Config(0).Offline()
				_, err := offline.Recover(t.Context(), cfg)
				must(t, err)
				c.Restart(0) // the first start cuts the log
				putAndStop("/other")
				old := c.CopyData(0)
				c.Restart(0)
				putAndStop("/second")
				for _, name := range []string{"group-0", "group-flat"} {
					spoilStore(t, filepath.Join(cfg.DataDir, name), filepath.Join(old, name), fault)
				}
				whole := fault != "behind without a log"
				if !whole {
					spoil(t, cfg.DataDir, "raft")
				}
				before := filesBelow(filepath.Join(cfg.DataDir, "group-0"))

				cfg.Salvage, cfg.WithoutUsers = true, !whole
				r, err := offline.Recover(t.Context(), cfg)
				if must(t, err); len(r.Damage.Faults) < 2 || (len(r.Damage.Missing) == 0) != whole {
					t.Errorf("reported %+v", r.Damage)
				}
				kept := filesBelow(filepath.Join(cfg.DataDir, "group-0.damaged"))
				for name, b := range before {
					if !strings.HasSuffix(name, ".vlog") && !bytes.Equal(b, kept[name]) { // each open replaces the empty value log
						t.Errorf("%s is not kept as it was", name)
					}
				}
				c.Restart(0)
				for key, want := range map[string]bool{"/first": true, "/second": whole} {
					_, err := c.Nodes[0].Get(t.Context(), cluster.Read{Key: store.ParseKey(key)})
					if kv := nodetest.V3Get(t, nodetest.Space(t, c.Nodes[0]), key); (err == nil) != want || (kv != nil) != want {
						t.Errorf("%s: in v2 %v, in v3 %v", key, err, kv)
					}
				}
			})
		})
	}
}

// spoilStore gives the store in dir a fault. old is an earlier copy of the store.
func spoilStore(t *testing.T, dir, old, fault string) {
	t.Helper()
	switch fault {
	case "behind", "behind without a log":
		marks, _ := fs.Glob(os.DirFS(dir), "db-*/WITNESS")
		mark, err := durable.OpenHighWater(filepath.Join(old, marks[0]), storefiles.HighWaterSize)
		must(t, err)
		was, err := mark.Recorded(0, 2)
		must(t, err)
		must(t, errors.Join(mark.Record(0, was[0]+1, was[1]), mark.Close()))
		must(t, os.RemoveAll(dir))
		must(t, os.CopyFS(dir, os.DirFS(old)))
	case "no CURRENT":
		must(t, os.Remove(filepath.Join(dir, "CURRENT")))
	default: // together, because a Badger that fails to open leaves goroutines behind
		must(t, os.WriteFile(filepath.Join(dir, "CURRENT"), []byte("db-9\n"), 0o600))
		spoil(t, dir, "db-*/KEYREGISTRY")
	}
}

// Pebble opens as an empty database if it cannot find its tables.
func TestEmptiedLogIsCalledDamaged(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		mustPut(t, c.Nodes[0], "/k", "v")
		c.Stop(0)
		cfg := c.Config(0).Offline()
		spoil(t, cfg.DataDir, "raft/*/*/logdb-0")
		_, verifyErr := offline.VerifyDir(cfg)
		_, recoverErr := offline.Recover(t.Context(), cfg)
		for _, err := range []error{verifyErr, recoverErr} {
			if err == nil || !strings.Contains(err.Error(), "none of its entries can be read") {
				t.Error(err)
			}
		}
	})
}
