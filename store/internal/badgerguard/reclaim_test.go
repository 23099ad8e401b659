package badgerguard

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func limitedTo(room int64) Limits {
	return Limits{Room: func() int64 { return room }, Interrupted: func() error { return nil }}
}

// openSmall opens a database whose levels and value log are in use after a few megabytes. Badger's
// compactors are stopped.
func openSmall(t *testing.T, dir string) *testDB {
	t.Helper()
	o := BadgerOptions(dir).WithBaseLevelSize(256 << 10).WithBaseTableSize(64 << 10).WithValueThreshold(50_000)
	db, err := Open(o, Options{})
	must(t, err)
	db.takeOverLocked(true)
	return &testDB{DB: db, t: t}
}

func (d *testDB) delete(key string) {
	d.t.Helper()
	d.version++
	w := d.NewWriter()
	must(d.t, w.Add(Entry{Key: key, Version: d.version, Delete: true}))
	must(d.t, w.Flush())
	must(d.t, d.Commit(commitKey, nil, d.version))
}

// flush turns the memtable into a table.
func (d *testDB) flush() {
	d.t.Helper()
	if done, err := d.Rotate(math.MaxInt64); !done || err != nil {
		d.t.Fatalf("not rotated: %v", err)
	}
	poll.Until(d.t, "the flush has ended", func() bool { return !d.flushing() })
}

func (d *testDB) compact(room int64) (complete bool) {
	d.t.Helper()
	d.flush()
	complete, err := d.CompactTables(limitedTo(room))
	must(d.t, err)
	return complete
}

func (d *testDB) tableBytes() (bytes int64) {
	for _, t := range d.Badger.Tables() {
		bytes += int64(t.OnDiskSize)
	}
	return bytes
}

func numbered(n int) string { return fmt.Sprintf("/%04d", n) }

// fillLastLevel writes 400 values of 10 KB, and compacts them into the last level.
func (d *testDB) fillLastLevel() {
	random := rand.NewChaCha8([32]byte{})
	for n := range 400 {
		d.set(numbered(n), noise(random, 10_000))
	}
	d.compact(math.MaxInt64)
}

// largestCompaction returns the most tables that one compaction has made since the manifest had the
// given number of changes.
func (d *testDB) largestCompaction(since int) (most, changes int) {
	m, err := readManifest(d.dir)
	must(d.t, err)
	for _, set := range m.sets[min(since, len(m.sets)):] {
		created := 0
		for _, change := range set.Changes {
			if !isDelete(change) && int(change.Level) == d.Badger.Opts().MaxLevels-1 {
				created++
			}
		}
		most = max(most, created)
	}
	return most, len(m.sets)
}

// Scattered tombstones overlap the whole database, which is several times the room.
func TestReclaim(t *testing.T) {
	dir := t.TempDir()
	d := openSmall(t, dir)
	d.fillLastLevel()
	full := d.tableBytes()
	for n := 0; n < 400; n += 2 {
		d.delete(numbered(n))
	}
	if d.compact(math.MaxInt64); d.tableBytes() < full {
		t.Fatal("versions above the discard mark were dropped")
	}
	for n := 1; n < 400; n += 4 {
		d.delete(numbered(n))
	}
	d.Badger.SetDiscardTs(d.version)
	if d.compact(0) {
		t.Error("complete without room")
	}
	_, changes := d.largestCompaction(0)
	if !d.compact(400 << 10) {
		t.Error("incomplete")
	}
	if most, _ := d.largestCompaction(changes); most > 6 {
		t.Errorf("one compaction made %d tables of 64 KB in 400 KB", most)
	}
	if left := d.tableBytes(); left > full*3/10 {
		t.Errorf("%d of %d bytes are left for a quarter of the keys", left, full)
	}
	d.mustClose()
	d = mustOpen(t, dir) // verifies the marks of the memtables
	defer d.mustClose()
	for n := range 400 {
		if value, _ := d.get(numbered(n)); (value != "") != (n%4 == 3) {
			t.Errorf("key %d has %d bytes", n, len(value))
		}
	}
}

// A table that is due and has keys from both ends must not rewrite the database in one piece.
func TestCompactWithin(t *testing.T) {
	d := openSmall(t, t.TempDir())
	defer d.mustClose()
	d.fillLastLevel()
	_, changes := d.largestCompaction(0)
	random := rand.NewChaCha8([32]byte{1})
	d.set(numbered(0), "new")
	for n := range 120 {
		if d.set(numbered(1000+n), noise(random, 10_000)); n%30 == 29 {
			d.flush()
		}
	}
	if soon, err := d.CompactWithin(limitedTo(2<<20), 0.5); !soon || err != nil || !d.takenOver {
		t.Fatalf("with little room: soon %v, taken over %v, %v", soon, d.takenOver, err)
	}
	if most, _ := d.largestCompaction(changes); most == 0 || most > 16 || len(d.tablesOf(0)) > 0 {
		t.Errorf("the largest compaction made %d tables, and level 0 has %d", most, len(d.tablesOf(0)))
	}
	if value, _ := d.get(numbered(0)); value != "new" {
		t.Errorf("the first key has %d bytes", len(value))
	}
	if soon, err := d.CompactWithin(limitedTo(1<<30), 0.5); soon || err != nil || d.takenOver {
		t.Errorf("with ample room: soon %v, taken over %v, %v", soon, d.takenOver, err)
	}
}

func TestRestOnlyWhileNothingIsDue(t *testing.T) {
	d := openSmall(t, t.TempDir())
	defer d.mustClose()
	_, err := d.CompactWithin(limitedTo(1<<30), 0.5)
	others := runtime.NumGoroutine() - d.Badger.Opts().NumCompactors
	if err != nil || !d.Rest() || !d.takenOver {
		t.Fatalf("an empty database does not rest: %v", err)
	}
	poll.Until(t, "the compactors have ended", func() bool { return runtime.NumGoroutine() <= others })
	for n := range d.Badger.Opts().NumLevelZeroTables {
		d.set(numbered(n), "value")
		d.flush()
	}
	if d.Rest() {
		t.Error("it rests with a full level 0")
	}
	if _, err := d.CompactWithin(limitedTo(1<<30), 0.5); err != nil || d.takenOver {
		t.Errorf("the compactors are not started again: %v", err)
	}
}

// Rewriting a value log copies the pointer of a deleted value above its tombstone.
func TestReclaimAfterRewrite(t *testing.T) {
	d := openSmall(t, t.TempDir())
	defer d.mustClose()
	random := rand.NewChaCha8([32]byte{})
	for _, key := range []string{"/deleted", "/replaced", "/replaced"} {
		d.set(key, noise(random, 60_000))
	}
	d.delete("/deleted") // above the discard mark
	d.compact(math.MaxInt64)
	if done, err := d.RewriteValueLog(0.1, 100_000); done || err != nil {
		t.Fatalf("two values were rewritten in the room for one: %v", err)
	}
	if done, err := d.RewriteValueLog(0.1, math.MaxInt64); !done || err != nil {
		t.Fatalf("the value log was not rewritten: %v", err)
	}
	d.Badger.SetDiscardTs(d.version)
	complete, err := d.CompactTables(limitedTo(math.MaxInt64))
	if value, _ := d.get("/deleted"); value != "" || complete || err != nil {
		t.Errorf("with the copy in the memtable: %d bytes, complete %v, %v", len(value), complete, err)
	}
	complete = d.compact(math.MaxInt64)
	if value, _ := d.get("/deleted"); value != "" || !complete {
		t.Errorf("after a flush: %d bytes, complete %v", len(value), complete)
	}
	if value, _ := d.get("/replaced"); len(value) != 60_000 {
		t.Errorf("the other value has %d bytes", len(value))
	}
}
