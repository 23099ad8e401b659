package fdlimit

import (
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestSlotsAreShared has two listeners with one slot between them.
func TestSlotsAreShared(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		limit, network := make(Slots, 1), simtest.NetworkOf(t)
		dialed := func() net.Listener {
			l := limit.wrap(simtest.Listen(t, network))
			conn, err := network.Dial(t.Context(), l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _, _ = conn.Close(), l.Close() })
			return l
		}
		held, second := accepted(t, dialed()), dialed()
		arrived := make(chan net.Conn, 1)
		go func() {
			if conn, err := second.Accept(); err == nil {
				arrived <- conn
			}
		}()
		if time.Sleep(time.Hour); len(arrived) > 0 {
			t.Fatal("a second connection was accepted with one slot")
		}

		_ = held.Close()
		_ = held.Close() // gives back one slot, not two
		poll.Until(t, "the slot is given back", func() bool { return len(arrived) > 0 })
		if len(limit) != 1 {
			t.Errorf("%d slots taken, want 1", len(limit))
		}
		_ = (<-arrived).Close()
	})
}

func TestCloseEndsAnAcceptWithoutASlot(t *testing.T) {
	l := limitedLoopback(t, make(Slots)) // never a slot
	ended := make(chan error, 1)
	go func() {
		_, err := l.Accept()
		ended <- err
	}()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if !errors.Is(err, net.ErrClosed) {
			t.Errorf("got %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("Accept still waits")
	}
}

// The server needs the descriptor of a wrapped connection for non-blocking writes.
func TestCountedConnectionHasItsDescriptor(t *testing.T) {
	l := limitedLoopback(t, make(Slots, 1))
	dial(t, l)
	conn, ok := accepted(t, l).(syscall.Conn)
	if !ok {
		t.Fatal("no syscall.Conn")
	}
	if raw, err := conn.SyscallConn(); err != nil || raw == nil {
		t.Errorf("got %v, %v", raw, err)
	}
}

func limitedLoopback(t *testing.T, limit Slots) net.Listener {
	t.Helper()
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := limit.wrap(tcp)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func dial(t *testing.T, l net.Listener) {
	t.Helper()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
}

func accepted(t *testing.T, l net.Listener) net.Conn {
	t.Helper()
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// The limit of files can change under a running process.
func TestFewerFilesThanAtTheStart(t *testing.T) {
	l := limitedLoopback(t, make(Slots, 2)).(*limitedListener)
	var files atomic.Int64
	looked := make(chan struct{}, 1)
	l.files = func() (int, error) {
		select {
		case looked <- struct{}{}:
		default:
		}
		return int(files.Load()), nil
	}
	files.Store(Reserved)
	dial(t, l)
	arrived := make(chan net.Conn, 1)
	go func() {
		if conn, err := l.Accept(); err == nil {
			arrived <- conn
		}
		close(arrived)
	}()
	for range 2 { // a second check shows that the first has failed
		<-looked
	}
	select {
	case <-arrived:
		t.Fatal("a connection was accepted out of the reserve")
	default:
	}
	files.Store(Reserved + 1)
	select {
	case conn := <-arrived:
		_ = conn.Close()
	case <-time.After(time.Minute):
		t.Fatal("the connection is not accepted when there are files again")
	}
}

func TestCloseEndsTheWaitForFiles(t *testing.T) {
	l := limitedLoopback(t, make(Slots, 2)).(*limitedListener)
	looked := make(chan struct{}, 100)
	l.files = func() (int, error) { looked <- struct{}{}; return 0, nil }
	ended := make(chan error, 1)
	go func() {
		_, err := l.Accept()
		ended <- err
	}()
	<-looked
	_ = l.Close()
	select {
	case err := <-ended:
		if !errors.Is(err, net.ErrClosed) || len(l.slots) != 0 {
			t.Errorf("%v, %d slots taken", err, len(l.slots))
		}
	case <-time.After(time.Minute):
		t.Fatal("Accept goes on waiting")
	}
}
