package clientconn

import (
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestDeadClients of package httpapi has the clients that do not answer.
func TestConnectionIsProbedOnlyWhileItHasWaiters(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	nc, err := (&net.Dialer{KeepAlive: time.Minute}).Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	expectIdle := func(want time.Duration) {
		t.Helper()
		seconds := 0
		withSocket(nc, func(fd int) { seconds, err = unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE) })
		if time.Duration(seconds)*time.Second != want {
			t.Fatalf("probes begin after %d s, want %s: %v", seconds, want, err)
		}
	}
	first, second := Probe(nc), Probe(nc)
	p := probes[nc]
	p.check()
	p.check()
	first()
	expectIdle(probeAfter)
	second()
	expectIdle(time.Minute)
	if len(probes) > 0 {
		t.Error("the connection is not forgotten")
	}
}
