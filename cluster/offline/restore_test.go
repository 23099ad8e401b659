package offline_test

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Restore rejects bad settings and bad backups, and leaves no files behind.
func TestRestoreRejects(t *testing.T) {
	t.Parallel()
	var file []byte
	var valid cluster.Config
	dir := t.TempDir()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).DataDir = dir
		c.Restart(0)
		mustPut(t, c.Nodes[0], "/k", strings.Repeat("value ", 1000))
		file, _ = clustertest.Backup(t, c.Nodes[0])
		valid = *c.Config(0)
	})
	valid.Logger = zerolog.New(simtest.LogWriter(t))
	for name, tc := range map[string]struct {
		change func(cfg *cluster.Config)
		file   []byte
		bump   uint64
		want   string
	}{
		"not empty":         {func(*cluster.Config) {}, file, 0, "is not empty"},
		"name missing":      {func(cfg *cluster.Config) { cfg.Name = "other" }, file, 0, "couldn't find local name"},
		"other peer URLs":   {func(cfg *cluster.Config) { cfg.AdvertisePeerURLs = []string{"http://127.0.0.1:1"} }, file, 0, "must include"},
		"too many groups":   {func(cfg *cluster.Config) { cfg.Groups = 65 }, file, 0, "must be 1 to 64"},
		"cut off":           {nil, file[:len(file)-1], 0, "cut off"},
		"damaged":           {nil, append(slices.Clone(file[:1100]), slices.Repeat([]byte{7}, len(file)-1100)...), 0, "damaged"},
		"no backup":         {nil, []byte("something else"), 0, "it is text"},
		"too high an index": {nil, file, 1 << 63, "too high"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := valid
			if tc.change == nil {
				cfg.DataDir = filepath.Join(t.TempDir(), "new")
			} else {
				tc.change(&cfg)
			}
			_, err := offline.Restore(t.Context(), cfg.Offline(), bytes.NewReader(tc.file), tc.bump)
			if err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Fatalf("%v does not say %q", err, tc.want)
			}
			if left, _ := os.ReadDir(cfg.DataDir); tc.change == nil && len(left) > 0 {
				t.Errorf("%v is left", left)
			}
		})
	}
	if ok, err := cluster.HasData(valid.DataDir); !ok || err != nil {
		t.Error("the data of the member is gone", err)
	}
}

// No member starts from a directory in which a restore has crashed.
func TestRestoreInterrupted(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		mustPut(t, c.Nodes[0], "/k", "v")
		file, _ := clustertest.Backup(t, c.Nodes[0])
		c.Stop(0)
		cfg := *c.Config(0)
		cfg.DataDir = t.TempDir()
		ctx, cancel := context.WithCancel(t.Context())
		left := t.TempDir()
		r := io.MultiReader(bytes.NewReader(file[:1024]), readerFunc(func([]byte) (int, error) {
			must(t, os.CopyFS(left, os.DirFS(cfg.DataDir)))
			cancel()
			return 0, io.ErrUnexpectedEOF
		}))
		if _, err := offline.Restore(ctx, cfg.Offline(), r, 0); err == nil {
			t.Fatal("restored half a backup")
		}
		cfg.DataDir = left
		n, err := cluster.Open(t.Context(), cfg)
		if err == nil {
			n.Close()
			t.Fatal("it started")
		}
		if !strings.Contains(err.Error(), "move the directory aside") {
			t.Errorf("%v", err)
		}
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// Another backup or another number of groups gives another cluster id.
func TestDifferentRestoresAreDifferentClusters(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		mustPut(t, c.Nodes[0], "/k", "v")
		one, _ := clustertest.Backup(t, c.Nodes[0])
		mustPut(t, c.Nodes[0], "/k", "w")
		other, _ := clustertest.Backup(t, c.Nodes[0])
		ids := map[uint64]bool{c.Nodes[0].ClusterID(): true}
		for i, file := range [][]byte{one, other, one} {
			cfg := *c.Config(0)
			cfg.DataDir = t.TempDir()
			cfg.Groups = 1 + i/2
			r, err := offline.Restore(t.Context(), cfg.Offline(), bytes.NewReader(file), offline.DefaultIndexBump)
			if err != nil {
				t.Fatal(err)
			}
			ids[r.ClusterID] = true
		}
		if len(ids) != 4 {
			t.Errorf("clusters %v", ids)
		}
	})
}

// The path of the data directory is not a pattern: d[1] does not mean d1.
func TestRestoreBesideMatchingDirectory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		root := t.TempDir()
		c.Config(0).DataDir = filepath.Join(root, "d1")
		c.Restart(0)
		mustPut(t, c.Nodes[0], "/k", strings.Repeat("value ", 1000))
		file, _ := clustertest.Backup(t, c.Nodes[0])
		c.Stop(0)
		cfg := *c.Config(0)
		cfg.DataDir = filepath.Join(root, "d[1]")
		if _, err := offline.Restore(t.Context(), cfg.Offline(), bytes.NewReader(file[:len(file)-1]), 0); err == nil {
			t.Fatal("restored a backup that is cut off")
		}
		if _, err := os.Stat(filepath.Join(root, "d1", "group-0")); err != nil {
			t.Errorf("the other directory has lost its store: %v", err)
		}
		if _, err := offline.Restore(t.Context(), cfg.Offline(), bytes.NewReader(file), 0); err != nil {
			t.Errorf("after the failed restore: %v", err)
		}
	})
}
