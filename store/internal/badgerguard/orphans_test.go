package badgerguard

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A power cut between the creation of a log file and its first write leaves an empty file.
func TestOpenWithEmptyLogFiles(t *testing.T) {
	dir := t.TempDir()
	d := mustOpen(t, dir)
	d.set("/a", "x")
	d.mustClose()
	for _, name := range []string{"00099.mem", "000099.vlog"} {
		must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	d = mustOpen(t, dir)
	defer d.mustClose()
	if got, _ := d.get("/a"); got != "x" {
		t.Errorf("got %q, want x", got)
	}
}

// A power cut can undo the truncation of a value log without values. That log must still be
// removed, and a log with values must stay.
func TestEmptyValueLogsAreRemoved(t *testing.T) {
	dir := t.TempDir()
	d := mustOpen(t, dir)
	big := strings.Repeat("x", d.threshold)
	d.set("/a", big)
	d.mustClose()

	mustOpen(t, dir).mustClose() // creates a log without values
	logs, err := filepath.Glob(filepath.Join(dir, "*.vlog"))
	if err != nil || len(logs) != 2 {
		t.Fatal(logs, err)
	}
	full, empty := logs[0], logs[1]
	must(t, os.Truncate(empty, 32<<20))
	must(t, os.WriteFile(filepath.Join(dir, "000999.vlog"), make([]byte, logHeader), 0o600))

	mustOpen(t, dir).mustClose()
	if _, err := os.Stat(empty); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a value log without values is kept: %v", err)
	}
	if _, err := os.Stat(full); err != nil {
		t.Error(err)
	}
	d = mustOpen(t, dir)
	defer d.mustClose()
	if got, _ := d.get("/a"); got != big {
		t.Error("the value is gone")
	}
}
