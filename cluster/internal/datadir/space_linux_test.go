package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// smallDisk mounts a tmpfs and returns its path.
func smallDisk(t *testing.T, options string) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, options); err != nil {
		if errors.Is(err, unix.EPERM) || errors.Is(err, unix.EACCES) {
			t.Skip("mounting is not allowed here")
		}
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// fillDisk resizes a file in dir so that free bytes remain.
func fillDisk(t *testing.T, dir string, free uint64) {
	t.Helper()
	path := filepath.Join(dir, "others")
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	now, _, err := FreeSpace(dir)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := allocate(f, now-free); err != nil {
		t.Fatal(err)
	}
}

func TestBackupsLeaveInodes(t *testing.T) {
	dir := smallDisk(t, "size=16m,nr_inodes=100")
	lock, err := LockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	s, name := NewDiskSpace(lock, 1, nil, zerolog.Nop()), "f"
	for ; s.CheckBackupDir(dir) == nil; name += "f" {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.CheckBackupDir(dir); !errors.Is(err, unix.ENOSPC) || !strings.Contains(err.Error(), " 9 inodes are free") {
		t.Error(err)
	}
}

func TestSpace(t *testing.T) {
	const size = 16 << 20 // so the mark is at 4 MiB, the reserve has 2, and 1 is critical
	dir := smallDisk(t, "size=16m")
	lock, err := LockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	s := NewDiskSpace(lock, 1, nil, zerolog.Nop())
	check := func(what string, wantFull, wantHeld bool) {
		t.Helper()
		if err := s.Check(); err != nil {
			t.Errorf("%s: %v", what, err)
		}
		if s.Low() != wantFull || s.reserved != wantHeld {
			t.Errorf("%s: full %v, reserve held %v; want %v, %v", what, s.Low(), s.reserved, wantFull, wantHeld)
		}
	}
	check("empty", false, true)
	if free, _, _ := FreeSpace(dir); free > size-2<<20 {
		t.Errorf("%d bytes are free beside the reserve", free)
	}
	fillDisk(t, dir, 3<<20)
	check("nearly full", true, true)
	fillDisk(t, dir, 0)
	check("full", true, false)
	if free, _, _ := FreeSpace(dir); free != 2<<20 {
		t.Errorf("%d bytes are free after the reserve was given back", free)
	}
	s = NewDiskSpace(lock, 1, nil, zerolog.Nop())
	check("full after a restart", true, false)
	fillDisk(t, dir, 4<<20+512<<10)
	s.lastLow = time.Now().Add(time.Hour)
	check("just above the mark", true, false)
	s.lastLow = time.Now().Add(-settleTime)
	check("above the mark for a while", false, false)
	fillDisk(t, dir, 3<<20)
	check("below the mark again", true, false)
	fillDisk(t, dir, 5<<20)
	check("enough, but not for a reserve", false, false)
	fillDisk(t, dir, 10<<20)
	check("enough", false, true)
	s = NewDiskSpace(lock, 1, nil, zerolog.Nop())
	check("enough after a restart", false, true)
	fillDisk(t, dir, 0)
	check("full again", true, false)
	if room := s.Room(); room <= 0 || room >= 1<<20 {
		t.Errorf("%d bytes may be written, though the member stops after 1 MiB", room)
	}
	fillDisk(t, dir, 0)
	if err := s.Check(); err == nil || !strings.Contains(err.Error(), "stopping before it is full") {
		t.Errorf("without space and reserve: %v", err)
	}
}
