//go:build e2e

package main

import (
	"net"
	"net/http"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// Under Type=notify, systemd restarts a process that exits before READY=1, whatever its status.
func TestE2ERemovedMemberTellsSystemd(t *testing.T) {
	t.Parallel()
	settings, dirs := membersNamed(t, "a", "b", "c"), []string{t.TempDir(), t.TempDir(), t.TempDir()}
	members := startMembers(t, settings, dirs)
	url := members[0].url
	id := idOf(t, members[2].url, "c")
	members[2].Stop(t, syscall.SIGTERM)
	poll.Until(t, "c is removed", func() bool {
		status, _ := send(t, http.MethodDelete, url+"/v2/members/"+id)
		return status == http.StatusNoContent || status == http.StatusGone
	})

	socket := filepath.Join(t.TempDir(), "n")
	conn, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	cmd := memberCommand(dirs[2], settings[2]...)
	cmd.Env = append(cmd.Environ(), "NOTIFY_SOCKET="+socket)
	status := launchCommand(t, cmd).AwaitExit(t).ExitStatus()
	if err := conn.SetReadDeadline(time.Now().Add(testTimeout)); err != nil {
		t.Fatal(err)
	}
	first := make([]byte, 64)
	if n, _, err := conn.ReadFrom(first); status != exitOK || string(first[:n]) != "READY=1" {
		t.Errorf("status %d; systemd first got %q, %v", status, first[:n], err)
	}
}
