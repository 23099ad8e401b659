package raftlog

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lni/dragonboat/v4/raftpb"
)

// Only a received snapshot that is not installed yet can fill the gap between store and log.
func TestSnapshotHasStore(t *testing.T) {
	const header = 1024 + 16
	dir := t.TempDir()
	for name, c := range map[string]struct {
		content string
		dummy   bool
		want    bool
	}{
		"image":  {string(make([]byte, header)) + "WITN\x01…", false, true},
		"shrunk": {string(make([]byte, header)), false, false},
		"own":    {string(make([]byte, header)) + "WITN\x01…", true, false},
	} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := (&Log{snapshot: raftpb.Snapshot{Filepath: path, Dummy: c.dummy}}).SnapshotHasStore(); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
	if (&Log{snapshot: raftpb.Snapshot{Filepath: filepath.Join(dir, "none")}}).SnapshotHasStore() {
		t.Error("a file that is not there has an image")
	}
}

func TestDataDirIsNotAPattern(t *testing.T) {
	dir := filepath.Join(t.TempDir(), `data[1]\*?`)
	if err := os.MkdirAll(filepath.Join(dir, "raft/host/1/snapshot-part-2/snapshot-2-7/snapshot-01"), 0o700); err != nil {
		t.Fatal(err)
	}
	if !Compacted(dir, 2, 7) || Compacted(dir, 3, 7) {
		t.Errorf("want a snapshot of shard 2 and none of shard 3 in %s", dir)
	}
}
