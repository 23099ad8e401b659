package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// TestFullDisk fills the disk under a store. The store must fail with ENOSPC, and recover all its
// data once there is space again.
func TestFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("mounting is not allowed here: %v", err)
	}
	defer func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	}()
	o := Options{Dir: filepath.Join(dir, "store"), Groups: 1, FirstIndex: 3}
	s := openFor(t, o)
	value := strings.Repeat("v", 64<<10)
	write := func(n int) { mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprintf("/%d", n)), Value: value}) }
	write(0)
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	filler := filepath.Join(dir, "others")
	fill := func() {
		if err := os.WriteFile(filler, make([]byte, 64<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
			t.Fatalf("the disk is not full: %v", err)
		}
	}
	fill()
	written := 0
	for s.Err() == nil {
		if written++; written > 1000 {
			t.Fatal("64 MB were written to a full disk")
		}
		write(written)
		if err := s.Flush(); err != nil && !strings.Contains(err.Error(), unix.ENOSPC.Error()) {
			t.Fatalf("it fails with %v", err)
		}
	}
	whole := dumpOf(t, s)
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	_ = s.Close() // returns the same failure
	fill()
	if _, err := Open(o); err == nil || !strings.Contains(err.Error(), unix.ENOSPC.Error()) {
		t.Fatalf("opening on a full disk: %v", err)
	}
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	s = openFor(t, o)
	defer s.Close()
	for n := int(s.Applied()); n <= written; n++ { // replay the raft log
		write(n)
	}
	if !bytes.Equal(dumpOf(t, s), whole) {
		t.Error("it is not what it was")
	}
}
