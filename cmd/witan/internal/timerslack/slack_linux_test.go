package timerslack

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestWidenChangesOnlyTheDefault(t *testing.T) {
	for before, want := range map[time.Duration]time.Duration{kernelDefault: widened, 1: 1, time.Millisecond: time.Millisecond} {
		if errno := set(before); errno != 0 {
			t.Skipf("SKIPPED: the slack cannot be set, as with cgo: %v", errno)
		}
		Widen()
		got, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
		if err != nil || time.Duration(got) != want {
			t.Errorf("a slack of %v became %v, want %v; %v", before, time.Duration(got), want, err)
		}
	}
}
