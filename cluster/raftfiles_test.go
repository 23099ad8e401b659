package cluster

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble"
	"github.com/cockroachdb/pebble/vfs"
	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// TestRaftLogHasItsLength: a log of Pebble's has its length from the beginning, and what was written is read again after a crash.
func TestRaftLogHasItsLength(t *testing.T) {
	useRaftFiles()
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
	if err := allocateLength(probe.(osFile).Fd(), 1); err == nil && f.Size() != raftLogBytes {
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

// TestRaftFilesFindTheirRoom: Dragonboat names its files from the root on, whatever the data directory was called.
func TestRaftFilesFindTheirRoom(t *testing.T) {
	t.Chdir(t.TempDir())
	cfg := DefaultConfig()
	cfg.Name, cfg.DataDir, cfg.Logger = "m", "m", zerolog.Nop()
	cfg.ListenPeerURLs, cfg.AdvertisePeerURLs = []string{"http://127.0.0.1:0"}, []string{"http://127.0.0.1:1"}
	cfg.InitialCluster = []Peer{{"m", cfg.AdvertisePeerURLs}}
	n, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	file, err := filepath.Abs(filepath.Join("m", raftDir, "000001.log"))
	if err != nil {
		t.Fatal(err)
	}
	found := false
	raftRooms.Range(func(dir, _ any) bool {
		found = found || strings.HasPrefix(file, dir.(string))
		return true
	})
	if !found {
		t.Errorf("nobody makes room for %s", file)
	}
}

// fullFile has no room until somebody makes some.
type fullFile struct {
	osFile
	room    int
	written []byte
}

func (f *fullFile) Write(p []byte) (int, error) {
	n := min(len(p), f.room)
	f.written, f.room = append(f.written, p[:n]...), f.room-n
	if n < len(p) {
		return n, unix.ENOSPC
	}
	return n, nil
}

// TestRaftFileWaitsForRoom: what finds no room is written when there is some, from where it was cut.
func TestRaftFileWaitsForRoom(t *testing.T) {
	disk := &fullFile{room: 3}
	f := raftFile{disk, func() { disk.room += 4 }}
	if n, err := f.Write([]byte("0123456789")); n != 10 || err != nil || string(disk.written) != "0123456789" {
		t.Errorf("%d bytes were written, %q: %v", n, disk.written, err)
	}
	f.room = func() {}
	if _, err := f.Write([]byte("0123456789")); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("a disk that stays full: %v", err)
	}
}

func TestSlowDisk(t *testing.T) {
	var log bytes.Buffer
	s := slowDisk{log: zerolog.New(&log)}
	now := time.Unix(1000, 0)
	for _, w := range []struct {
		after, took time.Duration
		want        string // a part of the line, "" for none
	}{
		{0, 20 * time.Millisecond, ""},
		{time.Second, 2 * time.Second, `"writes":1,"longest":"2s"`},
		{time.Second, 3 * time.Second, ""},
		{time.Second, 4 * time.Second, ""},
		{time.Minute, time.Second, `"writes":3,"longest":"4s"`},
		{time.Hour, time.Millisecond, ""},
	} {
		log.Reset()
		now = now.Add(w.after)
		s.wrote(now, w.took)
		if got := log.String(); (w.want == "") != (got == "") || !strings.Contains(got, w.want) {
			t.Errorf("a write of %v: %q, want %q", w.took, got, w.want)
		}
	}
}
