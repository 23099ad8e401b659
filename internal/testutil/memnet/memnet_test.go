package memnet

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/nettest"
)

var client, server = netip.MustParseAddr("127.1.0.1"), netip.MustParseAddr("127.1.0.2")

func connect(n *Network) (near, far net.Conn, stop func(), err error) {
	at := n.FreeAddress(server)
	l, err := n.Listen(at)
	if err != nil {
		return nil, nil, nil, err
	}
	defer func() { _ = l.Close() }()
	if near, err = n.Dial(context.Background(), client, at); err == nil {
		far, err = l.Accept()
	}
	return near, far, func() { _, _ = near.Close(), far.Close() }, err
}

func TestBehavesLikeTCP(t *testing.T) {
	nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) { return connect(New()) })
}

func TestLinks(t *testing.T) {
	for name, c := range map[string]struct {
		link Link
		want time.Duration
	}{
		"healthy": {Link{}, MinDelay},
		"far":     {Link{Delay: time.Second}, time.Second},
		"narrow":  {Link{BytesPerSecond: 1000}, 100*time.Second + MinDelay},
		"clogged": {Link{BytesPerSecond: 1}, time.Hour},
		"cut":     {Link{Cut: true}, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := New()
				near, far, stop, err := connect(n)
				if err != nil {
					t.Fatal(err)
				}
				defer stop()
				n.SetLink(client, server, c.link)
				defer time.AfterFunc(time.Hour, n.Heal).Stop()
				began := time.Now()
				_, _ = near.Write(make([]byte, 100_000))
				_ = near.Close()
				if got, err := io.ReadAll(far); err != nil || len(got) != 100_000 || time.Since(began) != c.want {
					t.Errorf("%d bytes after %v, want %v: %v", len(got), time.Since(began), c.want, err)
				}
			})
		})
	}
}

func TestDialFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := n.Dial(ctx, client, n.FreeAddress(server)); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("nobody listens: %v", err)
		}
		n.SetLink(server, client, Link{Cut: true})
		if _, err := n.Dial(ctx, client, n.FreeAddress(server)); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the way back is cut: %v", err)
		}
	})
}

// On a real clock, data can become due between a reader's look at it and the reader's wait.
func TestWaitForAPastTimeEnds(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		n := New()
		n.mu.Lock()
		defer n.mu.Unlock()
		n.waitLocked(nil, time.Time{}, time.Now().Add(-time.Nanosecond)) // a deadlock fails the test
	})
}
