package badgerguard

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestNextPollRecordsANewTable(t *testing.T) {
	t.Parallel()
	d := mustOpen(t, t.TempDir())
	defer d.mustClose()
	var w written
	for newestMemtable(d.dir) < 2 {
		w.megabytes(t, d, 1)
	}
	poll.Until(t, "a table is written", func() bool { return len(d.Badger.Tables()) > 0 })
	withoutTable := progress{commit: math.MaxUint64, table: d.Badger.Tables()[0].ID - 1}
	must(t, d.Poll())
	if err := d.highWater.verify(withoutTable); !errors.Is(err, ErrDamaged) {
		t.Errorf("a manifest without the table gives %v", err)
	}
}

// An import closes its database and opens it again, so only Close can report that the disk is failing.
func TestCloseReportsAFailedSyncOfTheMark(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("it needs a file that can be written and not synced")
	}
	t.Parallel()
	dir := t.TempDir()
	must(t, os.Symlink(os.DevNull, filepath.Join(dir, highWaterFile)))
	d := mustOpen(t, dir)
	d.set("/k", "v")
	must(t, d.Err())
	if err := d.Close(); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("Close returns %v", err)
	}
}
