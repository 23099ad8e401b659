package datadir

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// The advice depends on the cause.
func TestDiskErrorAdvises(t *testing.T) {
	for err, advice := range map[error]string{
		unix.EIO:    "check the disk",
		unix.ENOSPC: "free some space",
		errors.New("save snapshot failed: open x: too many open files"):       "raise the limit of open files",
		errors.New("recover failed: store: restore: no space left on device"): "free some space",
	} {
		if got := DiskError("raft", err); !errors.Is(got, err) || !strings.Contains(got.Error(), advice) {
			t.Errorf("%v: %v", err, got)
		}
	}
}
