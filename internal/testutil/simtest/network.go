package simtest

import (
	"context"
	"net"
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
)

// Network is how a test listens and dials: a Host in simulated time, and loopback in real time.
type Network interface {
	// FreeAddress returns a HOST:PORT that nothing else takes while the test runs.
	FreeAddress() string
	Listen(ctx context.Context, address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// NetworkOf returns the network of a test's clients, which in simulated time is World.Client.
func NetworkOf(tb testing.TB) Network {
	if w := Of(tb); w != nil {
		return w.Client
	}
	return loopback{tb}
}

// Listen listens at a free address of n, until the test ends.
func Listen(tb testing.TB, n Network) net.Listener {
	tb.Helper()
	l, err := n.Listen(tb.Context(), n.FreeAddress())
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = l.Close() }) // a server may have closed it
	return l
}

// Transport returns an HTTP transport that dials from n. Its idle connections end with the test.
func Transport(tb testing.TB, n Network) *http.Transport {
	t := &http.Transport{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return n.Dial(ctx, address) }}
	tb.Cleanup(t.CloseIdleConnections)
	return t
}

type loopback struct{ tb testing.TB }

func (l loopback) FreeAddress() string { return freeport.Address(l.tb) }

func (loopback) Listen(ctx context.Context, address string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

func (loopback) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}
