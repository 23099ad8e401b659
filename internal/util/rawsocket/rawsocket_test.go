package rawsocket

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

func connect(t *testing.T) (near, far *net.TCPConn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if near, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)); err == nil {
		far, err = l.AcceptTCP()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = near.Close(), far.Close() })
	return near, far
}

func TestReadFailsLikeTheConnection(t *testing.T) {
	for want, end := range map[error]func(near, far *net.TCPConn) error{
		io.EOF:                 func(_, far *net.TCPConn) error { return far.Close() },
		syscall.ECONNRESET:     func(_, far *net.TCPConn) error { return errors.Join(far.SetLinger(0), far.Close()) },
		net.ErrClosed:          func(near, _ *net.TCPConn) error { return near.Close() },
		os.ErrDeadlineExceeded: func(near, _ *net.TCPConn) error { return near.SetReadDeadline(time.Now().Add(time.Millisecond)) },
	} {
		near, far := connect(t)
		raw, err := near.SyscallConn()
		if _, writing := far.Write([]byte("ab")); err != nil || writing != nil {
			t.Fatal(err, writing)
		}
		var direct IO
		direct.Use(raw)
		p := make([]byte, 8)
		if n, err := direct.Read(near, p); string(p[:n]) != "ab" || err != nil {
			t.Fatalf("read %q, %v", p[:n], err)
		}
		if err := end(near, far); err != nil {
			t.Fatal(err)
		}
		if n, err := direct.Read(near, p); n != 0 || !errors.Is(err, want) {
			t.Errorf("read %d bytes and %v, want %v", n, err, want)
		}
	}
}
