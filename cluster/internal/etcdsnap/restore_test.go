package etcdsnap_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/offline"
)

// initial member returns the settings of one of two members, which are never started.
func founder(i int, dir string) offline.Config {
	peers := []bootstrap.Peer{{Name: "a", URLs: []string{"http://127.0.0.1:1"}}, {Name: "b", URLs: []string{"http://127.0.0.1:2"}}}
	return offline.Config{DataDir: dir, Name: peers[i].Name, PeerURLs: peers[i].URLs, InitialCluster: peers}
}

// One initial member reads the snapshot in place, and the other gets the database alone through a pipe.
func TestInitialMembersGetTheSameState(t *testing.T) {
	t.Parallel()
	file := filledDatabase().file(t)
	var reports [2]offline.DirReport
	for i, r := range []io.Reader{onDisk(t, withChecksum(file)), bytes.NewReader(file)} {
		c := founder(i, t.TempDir())
		c.Now = func() time.Time { return time.Date(2027, 1, 1, 0, 0, i, 0, time.UTC) }
		restored, err := offline.Restore(t.Context(), c, r, offline.DefaultIndexBump)
		must(t, err)
		if restored.FlatKeys != 251 || restored.FirstRevision != 11_576_800_000_000+25_000*int64(i) || restored.Etcd.Checksummed != (i == 0) {
			t.Errorf("%+v, %+v", restored, restored.Etcd)
		}
		if id, err := datadir.LoadIdentity(c.DataDir); err != nil || !id.V3Auth.Enabled || !id.ClaimsV3 {
			t.Errorf("%+v, %v", id, err)
		}
		reports[i], err = offline.VerifyDir(c)
		must(t, err)
	}
	if a, b := reports[0], reports[1]; a.ClusterID != b.ClusterID || a.Lineage != b.Lineage || a.Added[0].Hash != b.Added[0].Hash {
		t.Errorf("%+v\n%+v", a, b)
	}
}

func TestHashSettings(t *testing.T) {
	t.Parallel()
	bare := emptyDatabase().file(t)
	wrong := append(bytes.Clone(bare), make([]byte, 32)...)
	for _, tc := range []struct {
		file          []byte
		require, skip bool
		want          string // in the error; the settings are bad, so "local name" means that the file has passed
	}{
		{bare, false, false, "local name"},
		{bare, true, false, "add --skip-hash-check"},
		{bare, true, true, "local name"},
		{withChecksum(bare), true, false, "local name"},
		{wrong, false, false, "its SHA-256 is"},
		{wrong, true, true, "local name"},
		{wrong[:pageSize*2], false, true, "cut off"},
	} {
		c := offline.Config{DataDir: t.TempDir(), RequireHash: tc.require, SkipHashCheck: tc.skip}
		if _, err := offline.Restore(t.Context(), c, bytes.NewReader(tc.file), 0); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%d bytes, require %t, skip %t: %v does not say %q", len(tc.file), tc.require, tc.skip, err, tc.want)
		}
	}
}

func TestFailedRestoreLeavesNothing(t *testing.T) {
	t.Parallel()
	d := filledDatabase()
	d.create(400, strings.Repeat("z", 40000), "", 0) // found only after the other keys are loaded
	file := d.file(t)
	for want, file := range map[string][]byte{
		"has 40000 bytes":      file,
		"cut off":              file[:len(file)/2],
		"compressed with gzip": []byte("\x1f\x8b\x08\x00"),
		"is a tar archive":     append(make([]byte, 257), "ustar"...),
		"only the keys of v2":  []byte("\x08\x01\x12\x70\x0a\x60" + `{"Root":{"Path":"/",`),
		"is text":              []byte("Error: context deadline exceeded\n"),
		"is of another kind":   make([]byte, 4096),
	} {
		parent := t.TempDir()
		_, err := offline.Restore(t.Context(), founder(0, filepath.Join(parent, "new", "data")), bytes.NewReader(file), 0)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not say %q", err, want)
		}
		if left, err := os.ReadDir(parent); len(left) > 0 || err != nil {
			t.Errorf("%s: %v is left, %v", want, left, err)
		}
		if _, err := offline.VerifyBackup(t.Context(), bytes.NewReader(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("verify: %v does not say %q", err, want)
		}
	}
}
