package systemd

import (
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNotifyGivesUpOnAFullSocket(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "notify")
	conn, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close() // wakes the sender that waits for room
	t.Setenv("NOTIFY_SOCKET", socket)
	for err == nil {
		err = notifyWithin("WATCHDOG=1", 50*time.Millisecond)
	}
	if !strings.Contains(err.Error(), "has been full") {
		t.Fatal(err)
	}
}
