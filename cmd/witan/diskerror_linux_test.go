package main

import (
	"io"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// A disk error blocks the goroutine that meets it. The stop must not wait for that goroutine.
func TestDiskErrorWhileStopping(t *testing.T) {
	t.Parallel()
	var members []*process
	for _, flags := range membersNamed(t, "a", "b", "c") {
		cmd := memberCommand(t.TempDir(), flags...)
		cmd.Stderr = io.Discard // its log passes through a pipe, which the limit below does not break
		members = append(members, launchCommand(t, cmd))
	}
	ready(t, members)
	var leader *process // it writes to its raft log when it hands over
	poll.Until(t, "a member leads", func() bool {
		for _, leader = range members {
			if _, ok := tryGet(t, leader.url+"/v2/stats/leader"); ok {
				return true
			}
		}
		return false
	})
	if err := unix.Prlimit(leader.Cmd.Process.Pid, unix.RLIMIT_FSIZE, &unix.Rlimit{}, nil); err != nil {
		t.Fatal(err)
	}
	_ = leader.Signal(syscall.SIGTERM) // an earlier write may have ended it
	leader.AwaitExit(t)
	if !strings.Contains(leader.Log(), unix.EFBIG.Error()) {
		t.Error("the log does not give the reason")
	}
}
