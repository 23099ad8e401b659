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
)

// noise does not compress, so that so many values fill a table.
func noise(random *rand.ChaCha8, size int) string {
	b := make([]byte, size)
	_, _ = random.Read(b) // it cannot fail
	return string(b)
}

// written is what was written to a store: the key and the hash of the value of each log position from 1 on.
type written []struct {
	key  string
	hash uint64
}

// megabytes sets values of 100 KB until so many megabytes are written.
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

// compare checks that the store holds what was written.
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

// blockCompactions takes the turn of compactions until release is called.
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

// loseTable makes Badger lose the first tables of its next compaction: the files are
// there already.
func loseTable(t *testing.T, d *testDB, w *written, tables int) {
	t.Helper()
	release := blockCompactions(d.compactions)
	w.megabytes(t, d, 48)
	waitFor(t, func() bool {
		logs, err := filepath.Glob(filepath.Join(d.dir, "*.mem"))
		return err == nil && len(slices.DeleteFunc(logs, func(path string) bool { return !inUse(path) })) == 1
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

// forceClose ends what a closed store leaves behind that has lost a table. Its
// directory must not be used any more.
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

// A table that Badger could not create when it compacted is missed, nothing is read
// of what is left, and the next start takes the compaction back.
func TestLostTableIsTakenBack(t *testing.T) {
	for name, tables := range map[string]int{"one": 1, "all": 200} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			d := mustOpen(t, dir)
			var w written
			if tables == 1 {
				w.megabytes(t, d, 44) // some are compacted before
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

// A table that is lost while nothing kept the old ones is damage.
func TestLostTableThatCannotBeTakenBack(t *testing.T) {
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

// Nor is it taken back to a table that is damaged.
func TestLostTableAndDamage(t *testing.T) {
	dir := t.TempDir()
	d := mustOpen(t, dir)
	var w written
	loseTable(t, d, &w, 1)
	_ = d.Close() // tells of the failure again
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

// A table is missed by the number of tables, also when the manifest is written anew.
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
		name string
		anew bool // what there is afterwards is a manifest of its own
		then sets
		lost bool
	}{
		{"one of two", false, sets{compacted(11)}, true},
		{"both", false, sets{compacted(11, 12)}, false},
		{"one, and a memtable", false, sets{flushed(13), compacted(11), flushed(14)}, true},
		{"both, named anew", true, sets{flushed(8, 11, 12)}, false},
		{"one of two, named anew", true, sets{flushed(8, 12)}, true},
		{"both, after what was named anew", true, sets{flushed(8, 9), compacted(11, 12)}, false},
		{"one of two, after what was named anew", true, sets{flushed(8, 9), compacted(11)}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writeManifest(t, dir, sets{flushed(8, 9)})
			watch := newCompactionGuard(dir, newFirstError(), func() {})
			close(watch.open)
			for _, keys := range []uint64{5, 0, 7} { // of none no table is made
				watch.begin(1, keys)
			}
			if c.anew {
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

// What is compacted while a database is being opened waits until it is open, and the old tables are kept.
func TestCompactionWaitsForOpen(t *testing.T) {
	dir := t.TempDir()
	db, err := badger.OpenManaged(BadgerOptions(dir).WithLogger(nil))
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		roomy := false
		c := newCompactionGuard(dir, newFirstError(), func() { roomy = true })
		begun := make(chan struct{})
		go func() {
			c.begin(1, 5)
			close(begun)
		}()
		synctest.Wait()
		c.afterOpen(db)
		<-begun
		if len(c.pins) != 1 || !roomy {
			t.Errorf("%d anchors, room made: %v", len(c.pins), roomy)
		}
		c.unpinTablesLocked()

		// One whose opening waits for it in turn goes on some time.
		c = newCompactionGuard(dir, newFirstError(), func() {})
		c.begin(1, 5)
	})
	if err := db.Close(); err != nil {
		t.Error(err)
	}
}

// While tables come and go none is taken for lost, and none is kept that is not needed.
func TestNoTableIsTakenForLost(t *testing.T) {
	dir := t.TempDir()
	d := mustOpen(t, dir)
	var w written
	w.megabytes(t, d, 100)
	nothingElse := func(dir string) bool {
		m, err := readManifest(dir)
		must(t, err)
		live, _ := m.live()
		files, err := listTables(dir)
		must(t, err)
		return maps.Equal(files, filesOf(live))
	}
	waitFor(t, func() bool { return nothingElse(d.dir) })
	m, err := readManifest(d.dir)
	must(t, err)
	compacted := 0
	for _, set := range m.sets {
		if isCompaction(set) {
			compacted++
		}
	}
	if compacted == 0 {
		t.Error("nothing was compacted")
	}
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

// filesOf returns what listTables returns if the files are those of all tables.
func filesOf(all tables) tableFiles {
	files := tableFiles{}
	for number := range all {
		files[number] = true
	}
	return files
}
