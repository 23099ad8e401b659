package fdlimit

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
)

// When the member opens more files, the newest client is evicted.
func TestNewestClientIsEvicted(t *testing.T) {
	t.Parallel()
	var open atomic.Int64
	b := NewBudget(make(Slots, 200-Reserved), 1, zerolog.Nop())
	b.limit = func() (int, error) { return 200, nil }
	b.open = func() (int, error) { return int(open.Load()) + len(b.slots), nil }
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := b.Listen(tcp)
	t.Cleanup(func() { _ = l.Close() })
	var conns []net.Conn
	for range 3 {
		dial(t, l)
		conns = append(conns, accepted(t, l))
	}

	open.Store(100) // the reserve is 150, which leaves 50
	b.rebalance()
	if len(b.clients) != 3 {
		t.Fatalf("%d clients, want 3", len(b.clients))
	}
	open.Store(152) // 152 + 19 + 24 + 3 leaves two
	b.rebalance()
	if n, err := conns[2].Read(make([]byte, 1)); n != 0 || err == nil {
		t.Errorf("the newest connection reads %d bytes, %v", n, err)
	}
	_ = conns[2].Close()
	if len(b.slots) != 2 || len(b.clients) != 2 {
		t.Errorf("%d slots taken, %d clients; want 2", len(b.slots), len(b.clients))
	}
	if _, err := conns[0].Write([]byte("x")); err != nil {
		t.Errorf("the oldest connection: %v", err)
	}
}

// A budget that is exactly full evicts no client. A waiting Accept holds a slot but no descriptor.
func TestFullBudgetEvictsNoClient(t *testing.T) {
	t.Parallel()
	const limit = 200
	b := NewBudget(make(Slots, limit-Reserved), 1, zerolog.Nop())
	b.limit = func() (int, error) { return limit, nil }
	b.open = func() (int, error) { return 153 + len(b.clients), nil }
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := b.Listen(tcp)
	t.Cleanup(func() { _ = l.Close() })

	b.slots <- struct{}{} // a waiting Accept
	b.rebalance()
	for len(b.slots) <= limit-int(b.reserve.Load()) { // the condition of awaitFiles
		<-b.slots
		dial(t, l)
		accepted(t, l)
		b.slots <- struct{}{}
		b.rebalance()
	}
	if len(b.clients) == 0 {
		t.Error("nobody was let in")
	}
	for c := range b.clients {
		if c.evicted {
			t.Errorf("one of %d clients was ended", len(b.clients))
		}
	}
}
