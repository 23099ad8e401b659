package peer

import (
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"
)

// blackholeProxy forwards connections to a member. When generation is raised, the existing
// connections silently drop all data. New connections work.
type blackholeProxy struct {
	net.Listener
	generation atomic.Int64
}

func startBlackholeProxy(t *testing.T, target string) *blackholeProxy {
	t.Helper()
	l := listenOnLoopback(t)
	f := &blackholeProxy{Listener: l}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				client.Close()
				continue
			}
			t.Cleanup(func() { client.Close(); server.Close() })
			generation := f.generation.Load()
			go f.copy(server, client, generation)
			go f.copy(client, server, generation)
		}
	}()
	return f
}

func (f *blackholeProxy) copy(to, from net.Conn, generation int64) {
	buf := make([]byte, 4096)
	for {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		if f.generation.Load() == generation {
			_, _ = to.Write(buf[:n])
		}
	}
}

// The sender reconnects when its connection silently drops all data.
func TestReconnectAfterBlackhole(t *testing.T) {
	t.Parallel()
	where := make(map[uint64]string)
	a, b := startMember(t, alice, where), startMember(t, bob, where)
	f := startBlackholeProxy(t, b.addr)
	where[bob] = "http://" + f.Addr().String()
	conn, err := a.GetConnection(t.Context(), Target(bob))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	send := func(term uint64) {
		t.Helper()
		if err := conn.SendMessageBatch(batchFrom(alice, bob, term)); err != nil {
			t.Fatal(err)
		}
	}
	send(1)
	receive(t, b.messages)
	f.generation.Add(1)
	begin := time.Now()
	heartbeat := time.NewTicker(10 * time.Millisecond)
	defer heartbeat.Stop()
	for len(b.messages) == 0 {
		send(2)
		<-heartbeat.C
		if time.Since(begin) > time.Minute {
			t.Fatalf("nothing has arrived for %v", time.Since(begin))
		}
	}
}

// A working connection stays open, whether it is busy or idle.
func TestConnectionIsKept(t *testing.T) {
	t.Parallel()
	a, b := pair(t)
	conn, err := a.GetConnection(t.Context(), Target(bob))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	send := func() {
		t.Helper()
		if err := conn.SendMessageBatch(batchFrom(alice, bob, 1)); err != nil {
			t.Fatal(err)
		}
		receive(t, b.messages)
	}
	send()
	link := conn.(*messageConn).link
	for range 1000 {
		send()
	}
	select { // the last message gets its keepalive, and then no timeout is running
	case <-link.gone:
		t.Fatal("a connection that is answered was given up")
	case <-time.After(keepaliveTimeout + keepaliveInterval):
	}
	send()
	if conn.(*messageConn).link != link {
		t.Error("a connection that was idle was given up")
	}
}

// Keepalives are neither sent nor expected unless both sides agree on them.
func TestWithoutKeepalives(t *testing.T) {
	a, _ := pair(t)
	c := upgradeAs(t, a, testCluster, bob, alice, Origin{instanceOf(bob), 1})
	if c.resp.StatusCode != http.StatusSwitchingProtocols || c.resp.Header.Get(headerKeepalive) != "" {
		t.Fatalf("answered %s %v", c.resp.Status, c.resp.Header)
	}
	old := &link{Conn: c.conn}
	if err := old.send([]byte{frameMessages}); err != nil || old.waiting {
		t.Error("a keepalive is expected that was not promised")
	}
}
