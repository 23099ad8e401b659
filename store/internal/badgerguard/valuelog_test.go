package badgerguard

import (
	"bytes"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

const testLogSize = 1 << 20 // the smallest that Badger accepts

// openForValues opens a database with small value logs. Badger's compactors are off.
func openForValues(t *testing.T, dir string, opt Options) *testDB {
	t.Helper()
	o := BadgerOptions(dir).WithValueThreshold(ValueThreshold).WithValueLogFileSize(testLogSize).
		WithMemTableSize(1 << 20).WithNumCompactors(0)
	db, err := Open(o, opt)
	must(t, err)
	d := &testDB{DB: db, t: t}
	_, d.version = d.get(commitKey)
	return d
}

func large(fill string) string { return strings.Repeat(fill, 60_000/len(fill)) }

// compactLikeBadger compacts level 0 without regard for the memtable.
func (d *testDB) compactLikeBadger() {
	d.t.Helper()
	poll.Until(d.t, "the flush has ended", func() bool { return !d.flushing() })
	c := d.newCompactor(limitedTo(math.MaxInt64))
	c.routine = true
	must(d.t, c.drainLevelZero())
}

func (d *testDB) mustRewrite(want bool) {
	d.t.Helper()
	if done, err := d.RewriteValueLog(0.1, math.MaxInt64); done != want || err != nil {
		d.t.Fatalf("a value log was rewritten: %v, %v", done, err)
	}
}

// withGarbage returns a database whose first value log holds /replaced, as garbage, and then /kept.
func withGarbage(t *testing.T) *testDB {
	t.Helper()
	d := openForValues(t, t.TempDir(), Options{})
	d.set("/replaced", large("r"))
	d.set("/kept", large("k"))
	d.set("/replaced", "short")
	d.compact(math.MaxInt64)
	return d
}

// flipBit damages the first value of the first log that consists of fill.
func flipBit(t *testing.T, dir, fill string) {
	t.Helper()
	f, err := os.OpenFile(valueLog(1).path(dir), os.O_RDWR, 0)
	must(t, err)
	content := make([]byte, 100_000)
	_, err = f.ReadAt(content, 0)
	must(t, err)
	_, err = f.WriteAt([]byte{fill[0] ^ 1}, int64(bytes.Index(content, []byte(strings.Repeat(fill, 100)))+50))
	must(t, errors.Join(err, f.Close()))
}

// The pointers of all these values would fit into one memtable many times.
func TestReplacedValuesAreCollected(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	for n := range 400 {
		if d.set("/hot", large(numbered(n))); n%20 == 0 {
			d.set(numbered(n), large(numbered(n)))
		}
		must(t, d.CollectValueLog())
		poll.Until(t, "the flush has ended", func() bool { return !d.flushing() })
		if len(d.tablesOf(0)) >= d.Badger.Opts().NumLevelZeroTables {
			d.compactLikeBadger()
		}
	}
	if closed, active, err := listValueLogs(d.dir); len(closed) > 8 || active < 20 || err != nil {
		t.Errorf("%d of %d value logs are left: %v", len(closed), active, err)
	}
	for n := 0; n < 400; n += 20 {
		if value, _ := d.get(numbered(n)); value != large(numbered(n)) {
			t.Errorf("key %d has changed", n)
		}
	}
	must(t, errors.Join(d.VerifyComplete(d.version), d.VerifyValues()))
}

func TestRewrittenValueStaysDeleted(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	for _, key := range []string{"/replaced", "/replaced", "/deleted"} {
		d.set(key, large(key))
	}
	d.delete("/deleted") // above the discard mark
	d.compact(math.MaxInt64)
	d.set("/a", "a table that overlaps the tombstone")
	d.set("/z", "and is older than the copy")
	d.flush()
	d.Badger.SetDiscardTs(0) // no compaction has run since it was raised
	d.mustRewrite(true)
	d.Badger.SetDiscardTs(d.version)
	d.compactLikeBadger()
	if value, _ := d.get("/deleted"); value != "" {
		t.Error("the deleted key is back")
	}
}

func TestLostValuesAreNoticed(t *testing.T) {
	t.Parallel()
	d := withGarbage(t)
	defer d.mustClose()
	flipBit(t, d.dir, "k")
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get([]byte("/kept"))
	must(t, err)
	if err := ReadValue(item, func([]byte) error { return nil }); !errors.Is(err, ErrDamaged) {
		t.Errorf("a read gives %v", err)
	}
	if err := d.VerifyValues(); !errors.Is(err, ErrDamaged) {
		t.Errorf("the verification gives %v", err)
	}
	d.poll.calls = scrubEvery - 1
	if err := d.Poll(); !errors.Is(err, ErrDamaged) {
		t.Errorf("the scrub gives %v", err)
	}
}

// The log of a replaced value may be gone while a lower level still points to it.
func TestOnlyNeededValuesAreVerified(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	d.set("/a", large("r"))
	d.set("/a", large("k"))
	replacedAt := d.versionOf("/a")
	flipBit(t, d.dir, "r")
	d.Badger.SetDiscardTs(replacedAt - 1)
	if err := d.VerifyValues(); !errors.Is(err, ErrDamaged) {
		t.Errorf("while the old value can be read: %v", err)
	}
	d.Badger.SetDiscardTs(replacedAt)
	must(t, d.VerifyValues())
	flipBit(t, d.dir, "k")
	if err := d.VerifyValues(); !errors.Is(err, ErrDamaged) {
		t.Errorf("with the current value damaged: %v", err)
	}
}

func (d *testDB) versionOf(key string) uint64 {
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get([]byte(key))
	must(d.t, err)
	return item.Version()
}

func TestRewriteWaitsForLevelZero(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	d.set("/replaced", large("r"))
	d.set("/replaced", "short")
	_, err := d.rotate(math.MaxInt64, false)
	must(t, err)
	d.Badger.SetDiscardTs(d.version)
	d.compactLikeBadger() // counts the garbage
	for n := 0; !inUse(valueLog(2).path(d.dir)); n++ {
		d.set(numbered(n), large("k"))
	}
	rewrites := func() bool {
		poll.Until(t, "the flush has ended", func() bool { return !d.flushing() })
		done, err := d.RewriteValueLog(0.01, math.MaxInt64)
		must(t, err)
		return done
	}
	if rewrites() {
		t.Fatal("a log was rewritten while the memtable pointed to it")
	}
	_, err = d.rotate(math.MaxInt64, false)
	must(t, err)
	if rewrites() || d.values.deferred[1] == 0 {
		t.Fatal("a log was not deferred while level 0 pointed to it")
	}
	if d.compactLikeBadger(); !rewrites() {
		t.Fatal("the log is not rewritten after the compaction")
	}
}

func TestScrubOfValuesContinues(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	d.set("/a", large("a"))
	d.set("/a", large("b"))
	d.set("/b", large("c"))
	for _, step := range [][2]string{{"", "/b"}, {"/b", commitKey}} {
		if next, err := d.verifyValues([]byte(step[0]), 1); string(next) != step[1] || err != nil {
			t.Errorf("after %q comes %q, %v", step[0], next, err)
		}
	}
}

// Badger would stop at the damaged garbage, and delete the log with the live value behind it.
func TestDamagedLogIsNotRewritten(t *testing.T) {
	t.Parallel()
	d := withGarbage(t)
	defer d.mustClose()
	flipBit(t, d.dir, "r")
	d.mustRewrite(false)
	if value, _ := d.get("/kept"); value != large("k") {
		t.Errorf("the live value has %d bytes", len(value))
	}
}

// While an iterator is open the log stays on disk, and Badger does not rewrite it again.
func TestLogIsRewrittenOnce(t *testing.T) {
	t.Parallel()
	d := withGarbage(t)
	defer d.mustClose()
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	d.mustRewrite(true)
	d.setGarbage(1, 100_000)
	d.mustRewrite(false)
}

func TestGarbageIsCountedAgain(t *testing.T) {
	t.Parallel()
	d := withGarbage(t)
	d.mustClose()
	must(t, os.WriteFile(filepath.Join(d.dir, countsFile), bytes.Repeat([]byte{0xff}, 64), 0o600))
	d = openForValues(t, d.dir, Options{})
	defer d.mustClose()
	d.mustRewrite(false)
	for more := true; more; {
		var err error
		more, err = d.RecountValueLog()
		must(t, err)
	}
	d.mustRewrite(true)
}

// After a failed fsync the value may be lost, and a pointer to it would be damage at the next start.
func TestFailedSyncLeavesNoPointer(t *testing.T) {
	t.Parallel()
	var d *testDB
	failSync := zerolog.HookFunc(func(_ *zerolog.Event, _ zerolog.Level, message string) {
		// Badger's writer logs this between the value log and the memtable.
		if message == "Writing to memtable" && d.valueWrites.running.Load() {
			d.Badger.Opts().Logger.Errorf(logValueLogSyncFailed+": %v", syscall.EIO)
		}
	})
	o := Options{Logger: zerolog.New(io.Discard).Hook(failSync)}
	d = openForValues(t, t.TempDir(), o)
	w := d.NewWriter()
	must(t, w.Add(Entry{Key: "/lost", Version: 1, Value: []byte(large("v"))}))
	if err := w.Flush(); !errors.Is(err, syscall.EIO) {
		t.Errorf("the write gives %v", err)
	}
	if value, _ := d.get("/lost"); value != "" {
		t.Error("the pointer was written")
	}
	if err := d.Close(); !errors.Is(err, syscall.EIO) {
		t.Errorf("closed with %v", err)
	}
	close(d.valueWrites.release)
	must(t, d.Badger.Close())
}
