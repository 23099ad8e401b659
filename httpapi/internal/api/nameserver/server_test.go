package nameserver

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/service"
)

const patience = time.Minute

func listenOnLoopback(t *testing.T) *Server {
	t.Helper()
	s, err := Listen(t.Context(), "127.0.0.1:0", Config{Domain: "witan."}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func dial(t *testing.T, s *Server, network string) *dns.Conn {
	t.Helper()
	conn, err := dns.DialTimeout(network, s.Addr().String(), patience)
	if err == nil {
		err = conn.SetDeadline(time.Now().Add(patience))
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// wantClosed fails unless the server closes the connection without a response.
func wantClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	if rest, err := io.ReadAll(conn); len(rest) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("read %x, %v", rest, err)
	}
}

// TestGoResolver asks as a program would. A hundred SRV records make it fall back to TCP.
func TestGoResolver(t *testing.T) {
	t.Parallel()
	s := listenOnLoopback(t)
	s.publish(Snapshot{Listing: testListing(t)}, false)
	r := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, s.Addr().String())
	}}
	_, targets, err := r.LookupSRV(t.Context(), "hundred", "tcp", "service.witan.")
	if len(targets) != 100 {
		t.Fatalf("%d targets, %v", len(targets), err)
	}
	if addrs, err := r.LookupHost(t.Context(), targets[0].Target); len(addrs) != 1 || !strings.HasPrefix(addrs[0], "10.1.0.") {
		t.Errorf("%s is %v, %v", targets[0].Target, addrs, err)
	}
}

func TestPipelinedQueries(t *testing.T) {
	t.Parallel()
	conn := dial(t, listenOnLoopback(t), "tcp")
	names := []string{"a.witan.", "b.witan.", "c.witan."}
	for _, name := range names {
		if err := conn.WriteMsg(question(name, dns.TypeA)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range names {
		if m, err := conn.ReadMsg(); err != nil || m.Question[0].Name != name {
			t.Fatalf("%s: %v, %v", name, m, err)
		}
	}
	if _, err := conn.Conn.Write([]byte{0xff, 0xff}); err != nil { // the length of a query that is too long
		t.Fatal(err)
	}
	wantClosed(t, conn.Conn)
}

// closeCounter is a connection that can only be closed.
type closeCounter struct {
	net.Conn
	closed int
}

func (c *closeCounter) Close() error { c.closed++; return nil }

func TestLongestIdleConnectionMakesRoom(t *testing.T) {
	var open connections
	conns := make([]closeCounter, maxConnections+1)
	first, second := open.add(&conns[0]), open.add(&conns[1])
	open.touch(first)
	for i := 2; i < len(conns); i++ {
		open.add(&conns[i])
	}
	for i, c := range conns {
		if (c.closed > 0) != (i == 1) {
			t.Errorf("connection %d was closed %d times", i, c.closed)
		}
	}
	open.touch(second) // its goroutine learns of the end later
	if open.remove(second); open.open.Len() != maxConnections {
		t.Errorf("%d connections are open", open.open.Len())
	}
}

func TestUnfinishedQueryTimesOut(t *testing.T) {
	s := newServer(Config{Domain: "witan"}, zerolog.Nop())
	s.idleTimeout = time.Millisecond
	client, server := net.Pipe()
	defer client.Close()
	go func() { _, _ = client.Write([]byte{0, 30, 1}) }()
	if s.exchange(server) {
		t.Error("the connection stays open")
	}
}

func TestPortInUse(t *testing.T) {
	if _, err := Listen(t.Context(), listenOnLoopback(t).Addr().String(), Config{Domain: "witan"}, zerolog.Nop()); !errors.Is(err, syscall.EADDRINUSE) {
		t.Error(err)
	}
}

// stepSource is a Source whose calls the test answers, with an error or with one service.
type stepSource chan chan<- error

func (s stepSource) Next(ctx context.Context, _ time.Duration) (Snapshot, error) {
	result := make(chan error)
	select {
	case s <- result:
	case <-ctx.Done():
	}
	select {
	case err := <-result:
		web := service.Service{Name: "web", Instances: []service.Instance{{Host: "10.0.0.1", Weight: 1}}}
		return Snapshot{Listing: service.Listing{Services: []service.Service{web}}}, err
	case <-ctx.Done():
		return Snapshot{}, ctx.Err()
	}
}

func TestFailureKeepsAnswersAndRejectionEndsThem(t *testing.T) {
	t.Parallel()
	s, source := listenOnLoopback(t), make(stepSource)
	s.Follow(source)
	call := <-source
	for i, step := range []struct {
		err   error
		rcode int
	}{
		{io.EOF, dns.RcodeServerFailure},
		{nil, dns.RcodeSuccess},
		{io.EOF, dns.RcodeSuccess},
		{rejectedUser("", "may not"), dns.RcodeRefused},
		{nil, dns.RcodeSuccess},
	} {
		call <- step.err
		call = <-source // so the last result has been handled
		if m, _ := ask(t, s, pack(t, question("web.service.witan.", dns.TypeA)), false); m.Rcode != step.rcode {
			t.Errorf("step %d: %v", i, m)
		}
	}
}
