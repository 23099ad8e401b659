// Package apitest has the servers, members and clients that the tests of httpapi and of its packages share.
//
// They use the network of their test: in memory inside simtest.Run, and otherwise loopback.
package apitest

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// Timeout bounds every wait for a response.
const Timeout = poll.Limit

// Now is the time of a server whose Config has no clock.
var Now = time.Date(2016, 1, 1, 0, 0, 0, 500_000_000, time.UTC)

// Serve starts a server for b that ends with the test, and returns its address.
func Serve(tb testing.TB, b httpapi.Backend, c httpapi.Config) (address string) {
	tb.Helper()
	return Run(tb, httpapi.NewServer(b, forTests(c)))
}

func forTests(c httpapi.Config) httpapi.Config {
	c.BcryptCost = 4                                                 // the lowest
	c.Limits.WriteTimeout = cmp.Or(c.Limits.WriteTimeout, time.Hour) // tests pause their clients
	if c.Now == nil {
		c.Now = func() time.Time { return Now }
	}
	return c
}

// Run serves s on the test's network until the test ends.
func Run(tb testing.TB, s *httpapi.Server) (address string) {
	tb.Helper()
	return RunOn(tb, s, simtest.Listen(tb, simtest.NetworkOf(tb)))
}

// ServeMember is like Serve for a member of a simulated cluster, on that member's host.
func ServeMember(tb testing.TB, c *clustertest.Cluster, i int, config httpapi.Config) (address string) {
	tb.Helper()
	return RunOn(tb, httpapi.NewServer(c.Nodes[i], forTests(config)), simtest.Listen(tb, c.Host(i)))
}

// Listening is a member's server or a gateway.
type Listening interface {
	Serve(net.Listener) error
	Close(context.Context) error
}

// CloseServer fails the test unless s closes within Timeout.
func CloseServer(tb testing.TB, s Listening) {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	if err := s.Close(ctx); err != nil {
		tb.Errorf("close the server: %v", err)
	}
}

// RunOn serves s on l until the test ends.
func RunOn(tb testing.TB, s Listening, l net.Listener) (address string) {
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	tb.Cleanup(func() {
		CloseServer(tb, s)
		if err := <-served; err != nil {
			tb.Errorf("serve: %v", err)
		}
	})
	return l.Addr().String()
}

// ServeGateway starts a gateway in front of the member at an address, and returns its own.
func ServeGateway(t *testing.T, member string) string {
	t.Helper()
	return ServeGatewayWith(t, gateway.Config{}, "http://"+member)
}

// ServeGatewayWith starts a gateway in front of the members with these client URLs, and returns its address.
func ServeGatewayWith(t *testing.T, c gateway.Config, urls ...string) string {
	t.Helper()
	peer := ServeHandler(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `[{"peerURLs":["http://%s"],"clientURLs":["%s"]}]`, r.Host, strings.Join(urls, `","`))
	})
	c.Logger, c.Refresh, c.FailureWait = zerolog.Nop(), time.Hour, time.Hour
	if w := simtest.Of(t); w != nil {
		c.Dial = w.Client.Dial
	}
	g := gateway.Open(c)
	g.Follow([]string{peer})
	address := RunOn(t, g, simtest.Listen(t, simtest.NetworkOf(t)))
	poll.Until(t, "the gateway knows the member", func() bool {
		resp, _ := Request(t, address, "GET", "/readyz", "")
		return resp.StatusCode == http.StatusOK
	})
	return address
}

// ServeHandler serves h over HTTP/1 and plain HTTP/2 until the test ends, and returns its URL.
func ServeHandler(t *testing.T, h http.HandlerFunc) string {
	t.Helper()
	s := &httptest.Server{Listener: simtest.Listen(t, simtest.NetworkOf(t)), Config: &http.Server{Handler: h, Protocols: new(http.Protocols)}}
	s.Config.Protocols.SetHTTP1(true)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}

// ListenTLS returns a listener that asks for certificates of ca.
func ListenTLS(t *testing.T, ca *tlstest.CA) net.Listener {
	own := ca.Issue("member")
	port, err := tlsconn.Load(tlsconn.Config{CertFile: own.File, KeyFile: own.KeyFile, CAFile: ca.File, Listens: true})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return port.Listen(l, true)
}
