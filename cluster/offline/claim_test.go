package offline_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/offline"
)

func TestRootFoundsForTheService(t *testing.T) {
	for owner, want := range map[int]uint32{998: 998, 1000: 0} {
		parent := t.TempDir()
		if os.Geteuid() != 0 || os.Chown(parent, owner, owner) != nil {
			t.Skip("needs root")
		}
		dir := filepath.Join(parent, "data")
		if err := offline.Found(offline.Config{DataDir: dir, Name: "a", PeerURLs: []string{"https://a:2380"}, Groups: 1}, "hash"); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{".", datadir.IdentityFile, datadir.LockFile} {
			var st syscall.Stat_t
			if err := syscall.Stat(filepath.Join(dir, name), &st); err != nil || st.Uid != want {
				t.Errorf("below a directory of %d, %s belongs to %d: %v", owner, name, st.Uid, err)
			}
		}
	}
}
