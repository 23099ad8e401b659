package badgerguard

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4/table"
)

// When Badger fails to open, it waits for the flush of the replayed memtable, which it retries every second.
// Its goroutines never end, so Open runs in a child process.
func TestOpenDoesNotWaitForAFailingFlush(t *testing.T) {
	const dirVariable = "BADGERGUARD_TEST_DIR"
	if dir := os.Getenv(dirVariable); dir != "" {
		_, err := Open(BadgerOptions(dir), Options{})
		fmt.Fprintln(os.Stderr, err)
		os.Exit(0)
	}
	t.Parallel()
	d := mustOpen(t, t.TempDir())
	d.set("/k", "v")
	crashed := copied(t, d.dir)
	d.mustClose()

	// Each directory makes one attempt to flush fail, and badLog prevents Badger from opening the value logs.
	var obstacles []string
	for id := range uint64(30) {
		path := table.NewFilename(id+1, crashed)
		must(t, os.Mkdir(path, 0o700))
		obstacles = append(obstacles, path)
	}
	badLog := filepath.Join(crashed, "unnumbered.vlog")
	must(t, os.WriteFile(badLog, []byte("x"), 0o600))

	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), dirVariable+"="+crashed)
	output, err := child.CombinedOutput()
	must(t, err)
	if got := string(output); !strings.Contains(got, logFlushFailed) || strings.Contains(got, ErrDamaged.Error()) {
		t.Errorf("got %q, want the failure of the flush", got)
	}

	for _, path := range append(obstacles, badLog) {
		must(t, os.Remove(path))
	}
	d = mustOpen(t, crashed)
	defer d.mustClose()
	if value, _ := d.get("/k"); value != "v" {
		t.Errorf("got the value %q after the repair, want v", value)
	}
}
