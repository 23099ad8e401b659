package systemd

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestWatchdogSettings(t *testing.T) {
	t.Setenv("NOTIFY_SOCKET", "")
	for _, tt := range []struct {
		usec, pid string
		want      bool
	}{
		{"", "", false},
		{"-1", "", false},
		{"18446744073709551615", "", false},
		{"30000000", "", true},
		{"30000000", strconv.Itoa(os.Getpid()), true},
		{"30000000", strconv.Itoa(os.Getpid() + 1), false},
	} {
		t.Setenv("WATCHDOG_USEC", tt.usec)
		t.Setenv("WATCHDOG_PID", tt.pid)
		probed := false
		StartWatchdog(func() { probed = true }, zerolog.Nop())()
		if probed != tt.want {
			t.Errorf("WATCHDOG_USEC=%q WATCHDOG_PID=%q: probed %v, want %v", tt.usec, tt.pid, probed, tt.want)
		}
	}
}

// The probe writes to systemd's socket too, so the order of the messages shows
// that each keep-alive waits for a probe.
func TestWatchdogProbes(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "notify")
	conn, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("NOTIFY_SOCKET", socket)
	t.Setenv("WATCHDOG_USEC", "4000")
	t.Setenv("WATCHDOG_PID", "")
	defer StartWatchdog(func() { _ = Notify("probe") }, zerolog.Nop())()
	defer conn.Close() // first: it wakes a sender that waits for room

	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	for _, want := range []string{"probe", "WATCHDOG=1", "probe", "WATCHDOG=1"} {
		b := make([]byte, 64)
		if n, _, err := conn.ReadFrom(b); err != nil || string(b[:n]) != want {
			t.Fatalf("systemd got %q, %v; want %q", b[:n], err, want)
		}
	}
}
