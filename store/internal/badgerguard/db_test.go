package badgerguard

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/ristretto/v2/z"

	"github.com/witan-kv/witan/store/internal/sparse"
)

const commitKey = "commit"

// testDB uses a DB as the store does: it writes entries and then commits them.
type testDB struct {
	*DB
	t       *testing.T
	version uint64 // of the last commit
}

// open opens and verifies the database in dir.
func open(t *testing.T, dir string) (*testDB, error) {
	db, err := Open(BadgerOptions(dir), Options{})
	if err != nil {
		return nil, err
	}
	d := &testDB{DB: db, t: t}
	_, d.version = d.get(commitKey)
	if err := d.VerifyComplete(d.version); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func mustOpen(t *testing.T, dir string) *testDB {
	t.Helper()
	d, err := open(t, dir)
	must(t, err)
	return d
}

func (d *testDB) mustClose() {
	d.t.Helper()
	must(d.t, d.Close())
}

func (d *testDB) set(key, value string) {
	d.t.Helper()
	d.version++
	w := d.NewWriter()
	must(d.t, w.Add(Entry{Key: key, Version: d.version, Value: []byte(value)}))
	must(d.t, w.Flush())
	must(d.t, d.Commit(commitKey, nil, d.version))
	d.Badger.SetDiscardTs(d.version)
}

// get returns the newest version of a key, or zero values if there is none.
func (d *testDB) get(key string) (value string, version uint64) {
	d.t.Helper()
	txn := d.Badger.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get([]byte(key))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return "", 0
	}
	must(d.t, err)
	b, err := item.ValueCopy(nil)
	must(d.t, errors.Join(err, d.ReadErr()))
	return string(b), item.Version()
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func copied(t *testing.T, dir string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	must(t, sparse.CopyDir(to, dir))
	return to
}

func TestCloseRecordsLastTable(t *testing.T) {
	d := mustOpen(t, t.TempDir())
	d.set("/k", "v")
	d.mustClose()
	m, err := readManifest(d.dir)
	must(t, err)
	h, err := openHighWater(d.dir)
	must(t, err)
	must(t, h.close())
	if _, highest := m.live(); h.recorded.table != highest || highest == 0 {
		t.Errorf("the mark has table %d, the manifest %d", h.recorded.table, highest)
	}
}

// A database that may be intact must not be reported as damaged.
func TestDiskTroubleIsNoDamage(t *testing.T) {
	for _, err := range []error{syscall.EIO, fmt.Errorf("while sync file: x, error: %v", syscall.EIO), &fs.PathError{Op: "write", Err: syscall.ENOSPC}} { //nolint:errorlint // as Badger does
		if errors.Is(classifyOpenError("db-1", err), ErrDamaged) {
			t.Errorf("%v is taken for damage", err)
		}
	}
	if !errors.Is(classifyOpenError("db-1", errors.New("manifest has checksum mismatch")), ErrDamaged) {
		t.Error("damage is not taken for it")
	}
}

// This test fails if Badger's private pool of buffers has changed.
func TestFreeBuffers(t *testing.T) {
	t.Parallel()
	d := mustOpen(t, t.TempDir())
	defer d.Close()
	pool := d.bufferPool()
	for range 3 {
		pool.Return(z.NewAllocator(1<<20, "test"))
	}
	d.FreeBuffers()
	if b := pool.Get(512, "test"); b.Allocated() != 512 {
		t.Errorf("a buffer of %d bytes was kept", b.Allocated())
	}
}
