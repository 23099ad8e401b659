package badgerguard

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Badger's files must not be sparse where they are written. This test fails if golang.org/x/sys
// changes how it maps files.
func TestMappedFilesHaveBlocks(t *testing.T) {
	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, "try"))
	must(t, err)
	defer f.Close()
	if err := unix.Fallocate(int(f.Fd()), 0, 0, 1<<20); errors.Is(err, unix.EOPNOTSUPP) {
		t.Skip("this file system cannot allocate")
	}
	d := mustOpen(t, dir)
	defer d.Close()
	if got := blocksOf(t, memtablePath(d.dir, 1)); got < memtableStep {
		t.Errorf("the log of the memtable has %d bytes of blocks", got)
	}
	d.set("/big", strings.Repeat("v", maxValueThreshold))
	logs, err := filepath.Glob(filepath.Join(d.dir, "*.vlog"))
	if err != nil || len(logs) == 0 {
		t.Fatalf("%d value logs: %v", len(logs), err)
	}
	if got := blocksOf(t, logs[len(logs)-1]); got < maxValueThreshold {
		t.Errorf("the value log has %d bytes of blocks", got)
	}
}

func blocksOf(t *testing.T, path string) int64 {
	t.Helper()
	var st unix.Stat_t
	must(t, unix.Stat(path, &st))
	return st.Blocks * 512
}
