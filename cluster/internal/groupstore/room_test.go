package groupstore

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/store"
)

// writeSnapshot creates a snapshot of 2 MiB in a directory with the given name, and returns its path.
func writeSnapshot(t *testing.T, c *Config, name string) string {
	replica := strings.ReplaceAll(datadir.SnapshotDirs(replicaOf(c).Shard, c.Identity.MemberID), "*", "1")
	path := filepath.Join(datadir.RaftDir(c.DataDir), replica, name, "snapshot-A.gbsnap")
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, make([]byte, 2<<20), 0o600))
	return path
}

func TestRemoveLeftovers(t *testing.T) {
	cfg := newConfig(t)
	o := cfg.Options(replicaOf(cfg).Entry)
	st, err := store.Open(o)
	must(t, err)
	must(t, st.Close())
	unfinished := filepath.Join(o.Dir, "db-2")
	must(t, os.Mkdir(unfinished, 0o700))
	complete, partial := writeSnapshot(t, cfg, "snapshot-A"), writeSnapshot(t, cfg, "snapshot-B-1.receiving")
	must(t, RemoveLeftovers(cfg.DataDir, cfg.Identity))
	for path, removed := range map[string]bool{unfinished: true, partial: true, complete: false, filepath.Join(o.Dir, "db-1"): false} {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) != removed {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// strictStore is a fakeStore that notices when its snapshot is cut short.
type strictStore struct{ fakeStore }

func (s *strictStore) Restore(r io.Reader, stop <-chan struct{}) error {
	text := make([]byte, len("42"))
	if _, err := io.ReadFull(r, text); err != nil {
		return err
	}
	return s.fakeStore.Restore(strings.NewReader(string(text)), stop)
}

func TestSnapshotWithoutRoomIsBypassed(t *testing.T) {
	for name, c := range map[string]struct {
		room    int64
		asked   int
		applied uint64
	}{
		"the snapshot fits":        {3 << 20, 0, 0},
		"only a peer's store does": {1000, 1, 42},
		"neither does":             {1, 1, 0},
	} {
		cfg, asked := newConfig(t), members{}
		cfg.StoreRoom = func() int64 { return c.room }
		writeSnapshot(t, cfg, "snapshot-A")
		open := func(store.Options) (*strictStore, error) { return new(strictStore), nil }
		st, err := OpenOrRebuild(t.Context(), cfg, replicaOf(cfg), Peers{asked, []string{"good"}}, open)
		must(t, err)
		if asked["good"] != c.asked || st.applied != c.applied || cfg.Identity.Rebuilt[group] != c.applied || st.cleared != (c.asked > 0) {
			t.Errorf("%s: requests %v, store %+v, rebuilt %v", name, asked, st, cfg.Identity.Rebuilt)
		}
	}
}
