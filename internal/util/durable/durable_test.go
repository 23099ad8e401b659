package durable

import (
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s has %q (%v), want %q", path, got, err, want)
	}
}

func TestFileReplacesOnlyOnCommit(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "state")
	check(t, os.WriteFile(path+TempSuffix, []byte("left by a crash"), 0o600))
	check(t, WriteFile(path, []byte("old")))

	for _, commit := range []bool{false, true} {
		f, err := CreateIn(dir)
		check(t, err)
		_, err = f.WriteString("new")
		check(t, errors.Join(err, f.Close()))
		wantContent(t, path, "old")
		if commit {
			check(t, f.Commit(path))
		}
		f.Discard()
	}
	wantContent(t, path, "new")
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("temporary files are left: %v", entries)
	}
}

func TestLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "LOCK")
	first, err := Lock(path)
	check(t, err)
	if _, err := Lock(path); !errors.Is(err, ErrLocked) {
		t.Errorf("second Lock: %v, want ErrLocked", err)
	}
	check(t, first.Close())
	second, err := Lock(path)
	check(t, err)
	check(t, second.Close())
}

// The bytes are those of existing data directories and must not change.
func TestHighWater(t *testing.T) {
	for _, tt := range []struct {
		name string
		mark []uint64
		slot string
	}{
		{"store", []uint64{1, 2}, "010000000000000002000000000000005a6d0422"},
		{"raft log", []uint64{1, 2, 3}, "01000000000000000200000000000000030000000000000004c4040400000000"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			slot, err := hex.DecodeString(tt.slot)
			check(t, err)
			path := filepath.Join(t.TempDir(), "marks")
			h, err := OpenHighWater(path, len(slot))
			check(t, err)
			defer h.Close()
			wantMark := func(slot int, want []uint64) {
				t.Helper()
				if got, err := h.Recorded(slot, len(want)); err != nil || !slices.Equal(got, want) {
					t.Errorf("slot %d has %v (%v), want %v", slot, got, err, want)
				}
			}
			zeros := make([]uint64, len(tt.mark))

			check(t, h.Record(1, tt.mark...))
			wantContent(t, path, string(make([]byte, len(slot)))+string(slot))
			wantMark(0, zeros)
			wantMark(1, tt.mark)
			wantMark(2, zeros)

			for i := range slot {
				damaged := slices.Clone(slot)
				damaged[i] ^= 0x10
				check(t, os.WriteFile(path, damaged, 0o600))
				wantMark(0, zeros)
			}
		})
	}
}
