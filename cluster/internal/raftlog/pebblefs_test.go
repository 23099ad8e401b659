package raftlog

import (
	"errors"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble"
	"github.com/cockroachdb/pebble/vfs"
	"golang.org/x/sys/unix"
)

// A WAL has its full length from the start, and can still be replayed after a crash.
func TestWALIsPreallocated(t *testing.T) {
	installPebbleFS()
	dir := t.TempDir()
	db, err := pebble.Open(dir, &pebble.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Set([]byte("k"), []byte("v"), pebble.Sync); err != nil {
		t.Fatal(err)
	}
	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil || len(logs) != 1 {
		t.Fatalf("%d logs: %v", len(logs), err)
	}
	f, err := vfs.Default.Stat(logs[0])
	if err != nil {
		t.Fatal(err)
	}
	probe, err := vfs.Default.Create(filepath.Join(dir, "probe"))
	if err != nil {
		t.Fatal(err)
	}
	defer probe.Close()
	if err := allocateLength(probe.(osFile).Fd(), 1); err == nil && f.Size() != walBytes(configOf(logs[0]).memtableSize()) {
		t.Errorf("the log has %d bytes", f.Size())
	}
	crashed := t.TempDir()
	for _, pattern := range []string{"*.log", "CURRENT", "MANIFEST*", "OPTIONS*", "marker*"} {
		files, _ := filepath.Glob(filepath.Join(dir, pattern))
		for _, path := range files {
			if err := vfs.Copy(vfs.Default, path, filepath.Join(crashed, filepath.Base(path))); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if db, err = pebble.Open(crashed, &pebble.Options{}); err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	value, closer, err := db.Get([]byte("k"))
	if err != nil || string(value) != "v" {
		t.Fatalf("after a crash: %q, %v", value, err)
	}
	closer.Close()
}

// fullFile accepts free bytes and then fails with ENOSPC.
type fullFile struct {
	osFile
	free    int
	written []byte
}

func (f *fullFile) Write(p []byte) (int, error) {
	n := min(len(p), f.free)
	f.written, f.free = append(f.written, p[:n]...), f.free-n
	if n < len(p) {
		return n, unix.ENOSPC
	}
	return n, nil
}

// A partial write continues at the right byte when space is freed.
func TestWriteRetriesOnFullDisk(t *testing.T) {
	disk := &fullFile{free: 3}
	f := retryingFile{disk, func() { disk.free += 4 }}
	if n, err := f.Write([]byte("0123456789")); n != 10 || err != nil || string(disk.written) != "0123456789" {
		t.Errorf("%d bytes were written, %q: %v", n, disk.written, err)
	}
	f.beforeWrite = func() {}
	if _, err := f.Write([]byte("0123456789")); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("a disk that stays full: %v", err)
	}
}

// Dragonboat uses absolute paths, even if the data directory is given as a relative one.
func TestWriteHookOfRelativeDir(t *testing.T) {
	t.Chdir(t.TempDir())
	var calls atomic.Int64
	c := testConfig("m")
	c.BeforeWrite = func() { calls.Add(1) }
	h := mustOpen(t, c)
	defer h.Close()
	if calls.Load() == 0 {
		t.Error("Pebble created its files without calling BeforeWrite")
	}
}
