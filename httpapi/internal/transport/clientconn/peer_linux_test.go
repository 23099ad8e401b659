package clientconn

import (
	"net"
	"testing"
	"time"
)

func TestClientOfUnixSocketAbandonsOnlyByClosing(t *testing.T) {
	t.Chdir(t.TempDir())
	l, err := net.Listen("unix", "a")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.DialUnix("unix", nil, l.Addr().(*net.UnixAddr))
	if err != nil {
		t.Fatal(err)
	}
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	p := &Pauses{start: time.Now()}
	if err := client.CloseWrite(); err != nil || p.abandoned(server, 0) {
		t.Errorf("a half-close counts: %v", err)
	}
	if err := client.Close(); err != nil || !p.abandoned(server, 0) {
		t.Errorf("a disconnect does not count: %v", err)
	}
}
