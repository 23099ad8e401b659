package main

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A disk error blocks the goroutine that meets it. The stop must not wait for that goroutine.
func TestDiskErrorWhileStopping(t *testing.T) {
	t.Parallel()
	members := startMembers(t, membersNamed(t, "a", "b", "c"), []string{t.TempDir(), t.TempDir(), t.TempDir()})
	var leader *process // it writes to its raft log when it hands over
	eventually(t, "a member leads", func() bool {
		for _, leader = range members {
			if _, ok := tryGet(t, leader.url+"/v2/stats/leader"); ok {
				return true
			}
		}
		return false
	})
	if err := unix.Prlimit(leader.cmd.Process.Pid, unix.RLIMIT_FSIZE, &unix.Rlimit{}, nil); err != nil {
		t.Fatal(err)
	}
	_ = leader.cmd.Process.Signal(syscall.SIGTERM) // an earlier write may have ended it
	select {
	case <-leader.done:
	case <-time.After(testTimeout):
		t.Fatal("witan still runs")
	}
	if !strings.Contains(leader.logged(), unix.EFBIG.Error()) {
		t.Error("the log does not give the reason")
	}
}
