package badgerguard

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// noise returns incompressible bytes, so that the size of the tables is predictable.
func noise(random *rand.ChaCha8, size int) string {
	b := make([]byte, size)
	_, _ = random.Read(b) // it cannot fail
	return string(b)
}

// written records the key and the hash of the value of each commit.
type written []struct {
	key  string
	hash uint64
}

// megabytes writes n megabytes in values of 100 KB.
func (w *written) megabytes(t *testing.T, d *testDB, n int) {
	t.Helper()
	random := rand.NewChaCha8([32]byte{byte(len(*w)), byte(len(*w) >> 8)})
	for range n * 10 {
		key, value := fmt.Sprintf("/d/k%d", random.Uint64()%300), noise(random, 100_000)
		d.set(key, value)
		*w = append(*w, struct {
			key  string
			hash uint64
		}{key, xxhash.Sum64String(value)})
	}
}

// compare checks that the database has the last value of every key.
func (w *written) compare(t *testing.T, d *testDB) {
	t.Helper()
	if d.version != uint64(len(*w)) {
		t.Errorf("it holds what was written up to %d, not %d", d.version, len(*w))
	}
	want := map[string]uint64{}
	for _, e := range *w {
		want[e.key] = e.hash
	}
	for key, hash := range want {
		if value, _ := d.get(key); xxhash.Sum64String(value) != hash {
			t.Errorf("%s has another value", key)
		}
	}
}

// waitForCompaction waits until the manifest lists a compaction. Badger starts its compactors after
// a random delay.
func waitForCompaction(t *testing.T, d *testDB) {
	t.Helper()
	poll.Until(t, "Badger has compacted", func() bool {
		m, err := readManifest(d.dir)
		must(t, err)
		return slices.ContainsFunc(m.sets, isCompaction)
	})
}

// blockCompactions makes all compactions wait until release is called.
func blockCompactions(c *compactionGuard) (release func()) {
	const stranger = 999
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.owner != noCompactor {
		c.changed.Wait()
	}
	c.owner = stranger
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.owner = noCompactor
		c.changed.Broadcast()
	}
}

// loseTable makes Badger lose the first tables of its next compaction, by creating their files in
// advance.
func loseTable(t *testing.T, d *testDB, w *written, tables int) {
	t.Helper()
	release := blockCompactions(d.compactions)
	w.megabytes(t, d, 48)
	poll.Until(t, "Badger has removed the logs of full memtables", func() bool { // and not only emptied them
		logs, err := filepath.Glob(filepath.Join(d.dir, "*.mem"))
		return err == nil && logs[0] == memtablePath(d.dir, newestMemtable(d.dir))
	})
	next := d.newestTable() + 1
	for number := next; number < next+uint64(tables); number++ {
		must(t, os.WriteFile(tablePath(d.dir, number), nil, 0o600))
	}
	release()
	select {
	case <-d.Failed():
	case <-time.After(time.Minute):
		t.Fatal("nothing was noticed")
	}
}

// forceClose closes the Badger that Close leaves open after the loss of a table. The directory
// must not be used afterwards.
func forceClose(t *testing.T, d *testDB) {
	t.Helper()
	c := d.compactions
	files, err := listTables(c.dir)
	must(t, err)
	for number, full := range files {
		if !full { // loseTable's
			if err := os.Remove(tablePath(c.dir, number)); err != nil {
				t.Error(err)
			}
		}
	}
	c.mu.Lock()
	c.db, c.closing = nil, true
	c.changed.Broadcast()
	c.mu.Unlock()
	if err := d.Badger.Close(); err != nil {
		t.Error(err)
	}
}

// A lost table is detected, reads fail, and the next Open rolls the compaction back.
func TestLostTableIsRolledBack(t *testing.T) {
	if testing.Short() {
		t.Skip("it writes many tables")
	}
	for name, tables := range map[string]int{"one": 1, "all": 200} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			d := mustOpen(t, dir)
			var w written
			if tables == 1 {
				w.megabytes(t, d, 44)
				waitForCompaction(t, d)
			}
			loseTable(t, d, &w, tables)
			t.Log(d.Err())
			if d.ReadErr() == nil {
				t.Error("it is still read")
			}
			if err := d.Close(); err == nil || errors.Is(err, ErrDamaged) {
				t.Error("closed with", err)
			}
			dir = copied(t, dir)
			forceClose(t, d)
			d = mustOpen(t, dir)
			w.compare(t, d)
			w.megabytes(t, d, 10)
			d.mustClose()
			d = mustOpen(t, dir)
			defer d.mustClose()
			must(t, d.VerifyChecksums())
			w.compare(t, d)
		})
	}
}

// A lost table is damage if the input tables were not pinned.
func TestLostTableWithoutRollback(t *testing.T) {
	dir := t.TempDir()
	d := mustOpen(t, dir)
	c := d.compactions
	c.mu.Lock()
	c.db = nil // as before it is open
	c.mu.Unlock()
	var w written
	loseTable(t, d, &w, 1)
	if err := d.Close(); !errors.Is(err, ErrDamaged) {
		t.Error("closed with", err)
	}
	forceClose(t, d)
}

// A rollback must not restore a damaged table.
func TestLostTableAndDamage(t *testing.T) {
	dir := t.TempDir()
	d := mustOpen(t, dir)
	var w written
	loseTable(t, d, &w, 1)
	_ = d.Close() // returns the same failure
	dir = copied(t, dir)
	forceClose(t, d)
	back, err := planRollback(dir)
	must(t, err)
	last := back.set.Changes[len(back.set.Changes)-1]
	path := tablePath(dir, last.Id)
	b, err := os.ReadFile(path)
	must(t, err)
	b[len(b)/2] ^= 1
	must(t, os.WriteFile(path, b, 0o600))
	if _, err := open(t, dir); !errors.Is(err, ErrDamaged) {
		t.Error("opened with", err)
	}
}

// Counting detects a lost table, even if Badger rewrites the manifest.
func TestTablesAreCounted(t *testing.T) {
	flushed := func(numbers ...uint64) *pb.ManifestChangeSet {
		set := &pb.ManifestChangeSet{}
		for _, number := range numbers {
			set.Changes = append(set.Changes, &pb.ManifestChange{Id: number})
		}
		return set
	}
	compacted := func(numbers ...uint64) *pb.ManifestChangeSet {
		set := flushed(numbers...)
		set.Changes = append(set.Changes, &pb.ManifestChange{Id: 9, Op: pb.ManifestChange_DELETE})
		return set
	}
	type sets = []*pb.ManifestChangeSet
	for _, c := range []struct {
		name      string
		rewritten bool // the sets replace the manifest
		then      sets
		lost      bool
	}{
		{"one of two", false, sets{compacted(11)}, true},
		{"both", false, sets{compacted(11, 12)}, false},
		{"one, and a memtable", false, sets{flushed(13), compacted(11), flushed(14)}, true},
		{"both, rewritten", true, sets{flushed(8, 11, 12)}, false},
		{"one of two, rewritten", true, sets{flushed(8, 12)}, true},
		{"both, after a rewrite", true, sets{flushed(8, 9), compacted(11, 12)}, false},
		{"one of two, after a rewrite", true, sets{flushed(8, 9), compacted(11)}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writeManifest(t, dir, sets{flushed(8, 9)})
			watch := newCompactionGuard(dir, newFirstError(), func() {})
			close(watch.open)
			for _, keys := range []uint64{5, 0, 7} { // 0 keys make no table
				watch.begin(1, keys)
			}
			if c.rewritten {
				other := t.TempDir()
				writeManifest(t, other, c.then)
				must(t, os.Rename(manifestPath(other), manifestPath(dir)))
			} else {
				appendSets(t, dir, c.then)
			}
			watch.end(1, true)
			if err := watch.err(); (err != nil) != c.lost {
				t.Error(err)
			}
		})
	}
}

func writeManifest(t *testing.T, dir string, sets []*pb.ManifestChangeSet) {
	t.Helper()
	must(t, os.WriteFile(manifestPath(dir), make([]byte, manifestMagic), 0o600))
	appendSets(t, dir, sets)
}

func appendSets(t *testing.T, dir string, sets []*pb.ManifestChangeSet) {
	t.Helper()
	for _, set := range sets {
		m, err := readManifest(dir)
		must(t, err)
		must(t, appendManifest(dir, m.end, set))
	}
}

// A compaction that starts during Open waits for it and then pins its inputs.
func TestCompactionWaitsForOpen(t *testing.T) {
	dir := t.TempDir()
	db, err := badger.OpenManaged(BadgerOptions(dir).WithLogger(nil))
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		madeRoom := false
		c := newCompactionGuard(dir, newFirstError(), func() { madeRoom = true })
		begun := make(chan struct{})
		go func() {
			c.begin(1, 5)
			close(begun)
		}()
		synctest.Wait()
		c.afterOpen(db)
		<-begun
		if len(c.pins) != 1 || !madeRoom {
			t.Errorf("%d pins, room made: %v", len(c.pins), madeRoom)
		}
		c.unpinTablesLocked()

		// If Open never finishes, the compaction continues after a timeout.
		c = newCompactionGuard(dir, newFirstError(), func() {})
		c.begin(1, 5)
	})
	if err := db.Close(); err != nil {
		t.Error(err)
	}
}

// Normal compactions raise no false alarm and leave no obsolete files.
func TestCompactionsLoseNothing(t *testing.T) {
	dir := t.TempDir()
	d := mustOpen(t, dir)
	var w written
	w.megabytes(t, d, 50)
	if !testing.Short() {
		w.megabytes(t, d, 50)
	}
	waitForCompaction(t, d)
	nothingElse := func(dir string) bool {
		m, err := readManifest(dir)
		must(t, err)
		live, _ := m.live()
		files, err := listTables(dir)
		must(t, err)
		return maps.Equal(files, filesOf(live))
	}
	poll.Until(t, "no other files are left", func() bool { return nothingElse(d.dir) })
	w.megabytes(t, d, 20) // some are compacted while it is closed
	d.mustClose()
	if logs, err := filepath.Glob(filepath.Join(dir, "*.mem")); err != nil || len(logs) > 0 {
		t.Errorf("%s left behind, %v", logs, err)
	}
	if !nothingElse(dir) {
		t.Error("there are other files than those of the tables")
	}
	d = mustOpen(t, dir)
	defer d.mustClose()
	w.compare(t, d)
}

// filesOf returns the expected result of listTables for the given tables.
func filesOf(all tables) tableFiles {
	files := tableFiles{}
	for number := range all {
		files[number] = true
	}
	return files
}
