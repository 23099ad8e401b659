package badgerguard

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// unflushed returns the directory of a database whose process died before Badger had written the
// first of two memtables to a table.
func unflushed(t *testing.T) (dir string, w written) {
	t.Helper()
	d := mustOpen(t, t.TempDir())
	defer d.mustClose()
	txn := d.Badger.NewTransactionAt(0, false)
	defer txn.Discard()
	defer txn.NewIterator(badger.IteratorOptions{}).Close() // keeps the log of the first memtable
	for newestMemtable(d.dir) < 2 {
		w.megabytes(t, d, 1)
	}
	w.megabytes(t, d, 1)
	poll.Until(t, "a table is written", func() bool { return d.newestTable() > 0 })
	dir = copied(t, d.dir)
	must(t, os.Truncate(manifestPath(dir), manifestMagic))
	must(t, os.Remove(tablePath(dir, d.newestTable())))
	return dir, w
}

// The loss of a memtable log is detected although a later log exists.
func TestMemtableGone(t *testing.T) {
	dir, w := unflushed(t)
	damaged := copied(t, dir)
	must(t, os.Remove(memtablePath(damaged, 1)))
	if _, err := open(t, damaged); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "memtable") {
		t.Fatalf("opened without the log: %v", err)
	}
	d := mustOpen(t, dir)
	defer d.mustClose()
	w.compare(t, d)
}

// The numbering of marks continues across restarts and after their keys are reused.
func TestMarksContinue(t *testing.T) {
	dir := t.TempDir()
	for n := range uint64(marksKept + 3) {
		d := mustOpen(t, dir)
		if d.active.lastMark != n {
			t.Fatalf("opening %d finds mark %d", n, d.active.lastMark)
		}
		d.set("/k", "v")
		d.mustClose()
	}
}

// A wrong checksum in a log other than the newest cannot come from an interrupted write.
func TestMemtableCorrupt(t *testing.T) {
	dir, _ := unflushed(t)
	b, err := os.ReadFile(memtablePath(dir, 1))
	must(t, err)
	b[1<<20] ^= 1
	must(t, os.WriteFile(memtablePath(dir, 1), b, 0o600))
	if _, err := open(t, dir); !errors.Is(err, ErrDamaged) {
		t.Error("opened with", err)
	}
}
