package waittest

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/client"
)

// eventHistory holds about a minute of the changes in a test.
const eventHistory = 1000

// site is a cluster whose members keep their client addresses when they restart. Clients begin at member 0, which
// the faults then hit.
type site struct {
	*clustertest.Cluster
	t         *testing.T
	world     *simtest.World
	addresses []string
	servers   []*httpapi.Server
	admin     *client.Client // at the last member

	spread atomic.Bool  // proxies use all members, and not only member 0
	losses atomic.Int32 // raising it makes each open connection of the clients lose its next response
}

func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func newSite(t *testing.T, o clustertest.Options) *site {
	o.EventHistory = eventHistory
	s := &site{Cluster: clustertest.Prepare(t, o), t: t, world: simtest.Of(t), servers: make([]*httpapi.Server, o.Members)}
	var all []int
	for i := range o.Members {
		s.addresses = append(s.addresses, s.Host(i).IP()+":2379")
		s.Config(i).AdvertiseClientURLs = []string{s.url(i)}
		all = append(all, i)
	}
	s.start(all...)
	t.Cleanup(func() {
		s.world.Heal()
		for _, server := range s.servers {
			closeSoon(server.Close)
		}
	})
	s.admin = must(client.New(client.Config{Endpoints: s.addresses[o.Members-1:], Transport: s.transport()}))
	return s
}

func closeSoon(closeServer func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = closeServer(ctx) // it reports the requests that it has aborted
}

func (s *site) url(i int) string { return "http://" + s.addresses[i] }

func (s *site) transport() *http.Transport { return simtest.Transport(s.t, s.world.Client) }

func (s *site) start(members ...int) {
	s.Restart(members...)
	for _, i := range members {
		server := httpapi.NewServer(s.Nodes[i], httpapi.Config{Logger: zerolog.Nop(), BcryptCost: 4})
		l := must(s.Host(i).Listen(s.t.Context(), s.addresses[i]))
		go func() { _ = server.Serve(l) }()
		s.servers[i] = server
	}
}

func (s *site) stop(i int) {
	closeSoon(s.servers[i].Close)
	s.Stop(i)
}

func (s *site) cutOff(i int) {
	simtest.Partition([]*simtest.Host{s.Host(i)}, []*simtest.Host{s.Host((i + 1) % 3), s.Host((i + 2) % 3)})
}

// send makes a request to a member.
func (s *site) send(member int, method, target, body string, into any) error {
	c := &http.Client{Transport: s.transport()}
	defer c.CloseIdleConnections()
	return agedtest.Send(s.t.Context(), c, method, s.url(member)+target, body, into)
}

// dial connects a waiting client.
func (s *site) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := s.world.Client.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return lossyConn{conn, &s.losses, s.losses.Load()}, nil
}

type lossyConn struct {
	net.Conn
	losses *atomic.Int32
	atDial int32
}

func (c lossyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.losses.Load() != c.atDial {
		_ = c.Close()
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

// gateway starts a gateway with the defaults of the flags.
func (s *site) gateway() (address string) {
	g := gateway.Open(gateway.Config{
		Logger: zerolog.Nop(), FailureWait: 5 * time.Second, Refresh: 30 * time.Second, DialTimeout: time.Second, WriteTimeout: 5 * time.Second,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			if host, _, _ := net.SplitHostPort(address); host != s.Host(0).IP() && !s.spread.Load() {
				return nil, &net.OpError{Op: "dial", Err: net.ErrClosed}
			}
			return s.world.Client.Dial(ctx, address)
		},
	})
	g.Follow(s.Config(0).AdvertisePeerURLs)
	l := simtest.Listen(s.t, s.world.Client)
	go func() { _ = g.Serve(l) }()
	s.t.Cleanup(func() { closeSoon(g.Close) })
	return l.Addr().String()
}

// balancer starts a proxy like those of docs/proxy.md. With health checks it is HAProxy, and without, nginx.
// Neither closes the requests that it has passed to a member.
func (s *site) balancer(checksHealth bool) (address string) {
	var failures [3]atomic.Int32
	if checksHealth {
		for i := range failures {
			go s.checkHealth(i, &failures[i])
		}
	}
	transports := map[int]*http.Transport{1: s.transport(), 2: s.transport()}
	transports[2].Protocols = new(http.Protocols)
	transports[2].Protocols.SetUnencryptedHTTP2(true)
	var turn atomic.Int32
	server := &http.Server{Protocols: new(http.Protocols), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for range failures {
			member := 0
			if s.spread.Load() {
				member = int(turn.Add(1)) % len(failures)
			}
			if failures[member].Load() < 2 {
				proxy := httputil.ReverseProxy{Transport: transports[r.ProtoMajor], FlushInterval: -1, ErrorLog: log.New(io.Discard, "", 0)}
				proxy.Rewrite = func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", s.addresses[member] }
				proxy.ServeHTTP(w, r)
				return
			}
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	l := simtest.Listen(s.t, s.world.Client)
	go func() { _ = server.Serve(l) }()
	s.t.Cleanup(func() { _ = server.Close() })
	return l.Addr().String()
}

func (s *site) checkHealth(member int, failures *atomic.Int32) {
	c := &http.Client{Transport: s.transport(), Timeout: time.Second}
	for ctx := s.t.Context(); ctx.Err() == nil; time.Sleep(time.Second) {
		if agedtest.Send(ctx, c, http.MethodGet, fmt.Sprint(s.url(member), "/readyz"), "", nil) == nil {
			failures.Store(0)
		} else {
			failures.Add(1)
		}
	}
}
